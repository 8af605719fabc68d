// SPDX-License-Identifier: Apache-2.0
#include "fl.hpp"

#include <array>

#include "api/responses.hpp"
#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxJobBytes = 1 << 20;
constexpr std::size_t kMaxModelBytes = std::size_t{4} << 30;

struct FlArguments : CommonArguments {
  std::string file;
  std::string model;
  std::string state;
  std::uint64_t round = 0;
  std::uint64_t rounds = 0;
  bool clients = false;
  bool best = false;
};

// --- create

/// Warns up front if the privacy budget does not cover all rounds, since a job can run for weeks.
void warn_if_budget_short(const JobInfo& job) {
  const std::uint64_t affordable = job.affordable_rounds.value_or(job.rounds);
  if (affordable == job.rounds) return;
  std::cerr << "vcp: the privacy budget is spent after " << affordable << " of " << job.rounds
            << " rounds: the job will end there. Leave out noise_multiplier to have it chosen so "
               "that all rounds fit\n";
}

/// Uploads a new job's initial model. On failure, deletes the job or else names it in the error, so
/// that a retry does not leave an orphaned job behind.
Result<std::string> start(Session& session, const std::string& id, const std::string& model) {
  auto started = session.put(fl_job_path(id) + "/model", model, "application/vnd.safetensors");
  if (started) return started;
  if (!session.remove(fl_job_path(id))) {
    started.error().message += "; the job " + id + " is left without a model";
  }
  return started;
}

Result<Exit> create_job(Session& session, const FlArguments& arguments) {
  VCP_TRY_ASSIGN(const auto body, read_json_file(arguments.file, kMaxJobBytes));
  std::string model;
  if (!arguments.model.empty()) {
    VCP_TRY_ASSIGN(auto bytes, read_file(arguments.model, kMaxModelBytes));
    model = std::move(bytes);
  }
  auto job = session.post("/fl/jobs", body, "application/json");
  VCP_TRY(job);
  VCP_TRY_ASSIGN(const auto made, parse_response<JobInfo>(*job));
  if (!arguments.model.empty()) {
    job = start(session, made.job_id, model);
    VCP_TRY(job);
    VCP_TRY_ASSIGN(const auto started, parse_response<JobInfo>(*job));
    for (const std::string& warning : started.warnings) print_warning(warning);
  }
  warn_if_budget_short(made);
  return print_member(job, "job_id", arguments.json);
}

// --- model

Result<Exit> save_model(Session& session, const FlArguments& arguments) {
  std::string target = arguments.path() + "/model";
  if (arguments.round > 0) target += "?round=" + std::to_string(arguments.round);
  if (arguments.best) target += "?best=true";
  // The download reports any error, and the warnings say whether the model can be trusted.
  if (const auto job = fetch<JobInfo>(session, arguments.path())) {
    for (const std::string& warning : job->warnings) print_warning(warning);
  }
  return save(session, std::move(target), arguments.file);
}

// --- metrics and clients

Result<Exit> save_metrics(Session& session, const FlArguments& arguments) {
  const char* const resource = arguments.clients ? "/metrics?clients=true" : "/metrics";
  return save(session, arguments.path() + resource, arguments.file);
}

constexpr auto kFlClientColumns = std::to_array<Column>({
    {"CLIENT", "/client_id"},
    {"ANNOUNCED", "/announced"},
    {"DRAWN", "/rounds_drawn"},
    {"COUNTED", "/rounds_counted"},
    {"LAST", "/last_counted"},
});

Result<Exit> list_fl_clients(Session& session, const FlArguments& arguments) {
  return print_list(session, arguments.path() + "/clients", arguments.list, kFlClientColumns);
}

void add_fl_reports(const Group& jobs) {
  auto arguments = std::make_shared<FlArguments>();
  CLI::App* verb = jobs.add(
      {"metrics", "Export a job's training and evaluation metrics as CSV", kId, "-o metrics.csv"},
      arguments, save_metrics);
  verb->add_flag("--clients", arguments->clients, "include each client's values");
  add_path(*verb, "-o,--file", arguments->file, "write to this file instead of standard output");
  jobs.add({"clients", "List a job's clients and how often each counted", kId | kList}, arguments,
           list_fl_clients);
}

// --- pause, resume, stop and extend

Result<Exit> control_job(Session& session, const FlArguments& arguments, const std::string& verb) {
  const std::string body =
      verb == "extend" ? R"({"rounds":)" + std::to_string(arguments.rounds) + "}" : "{}";
  const auto response = session.post(arguments.path() + "/" + verb, body, "application/json");
  if (!response || arguments.json) return print_object(response, arguments.json);
  VCP_TRY_ASSIGN(const auto job, parse_response<JobInfo>(*response));
  for (const std::string& warning : job.warnings) print_warning(warning);
  return print(progress_of(job) + "\n");
}

void add_fl_controls(const Group& jobs) {
  auto arguments = std::make_shared<FlArguments>();
  const auto add = [&](const char* name, const char* summary, const char* example = "") {
    return jobs.add(
        {name, summary, kId | kJson, example}, arguments,
        [name](Session& s, const FlArguments& given) { return control_job(s, given, name); });
  };
  add("pause", "Pause a job and keep the updates that it has");
  add("resume", "Continue a paused job");
  add("stop", "Complete a job now and keep its model");
  add("extend", "Give a job more rounds, even if it has completed", "--rounds 200")
      ->add_option("--rounds", arguments->rounds,
                   "the new total, including the rounds that are done")
      ->required();
}

// --- list

constexpr auto kJobColumns = std::to_array<Column>({
    {"JOB", "/job_id"},
    {"NAME", "/name"},
    {"STATE", "/state"},
    {"ROUND", "/round"},
    {"OF", "/rounds"},
    {"STRATEGY", "/strategy/name"},
    {"UPDATES", "/cohort/accepted"},
    {"EPSILON", "/epsilon_spent", as_rounded},
    {"AGE", "/created_at", as_age},
});

Result<Exit> list_jobs(Session& session, const FlArguments& arguments) {
  const std::string target = "/fl/jobs" + query_of({{"state", arguments.state}});
  return print_list(session, target, arguments.list, kJobColumns);
}

void declare_job_filters(CLI::App& verb, FlArguments& arguments) {
  verb.add_option("--state", arguments.state, "only jobs in this state")
      ->check(CLI::IsMember({"waiting", "running", "paused", "completed"}));
}

}  // namespace

std::string fl_job_path(std::string_view id) { return "/fl/jobs/" + client::percent_encode(id); }

void add_fl(const Group& root) {
  const Group jobs =
      root.add_group("fl", "Train models with federated learning", {"JOB", "the job"});
  auto arguments = std::make_shared<FlArguments>();

  CLI::App* verb = jobs.add(
      {"create", "Create a job and print its id", kJson, "job.json --model initial.safetensors"},
      arguments, create_job);
  verb->add_option("FILE", arguments->file,
                   "JSON file with a request body for POST /fl/jobs, or - for standard input")
      ->required();
  verb->add_option("--model", arguments->model,
                   "file with the initial model, which starts the job");

  jobs.add({"status", "Show a job", kId | kJson}, arguments, show_resource);
  add_fl_watch(jobs);

  verb = jobs.add({"model", "Download a job's global model", kId, "-o final.safetensors"},
                  arguments, save_model);
  verb->add_option("--round", arguments->round,
                   "download the model that this round starts from (default: the latest)");
  verb->add_flag("--best", arguments->best, "download the model that keep_best has chosen")
      ->excludes("--round");
  add_path(*verb, "-o,--file", arguments->file, "write to this file instead of standard output");

  add_fl_reports(jobs);
  add_fl_controls(jobs);
  add_fl_audit(jobs);
  jobs.add_list("List jobs, newest first", arguments, list_jobs, declare_job_filters);
}

}  // namespace vcp::cli
