// SPDX-License-Identifier: Apache-2.0
#include "fl.hpp"

#include <array>
#include <memory>

#include "api/print.hpp"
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

struct FlArguments {
  std::string id;
  std::string file;
  std::string model;
  std::string state;
  std::uint64_t round = 0;
  std::uint64_t rounds = 0;
  ListArguments list;
  bool clients = false;
  bool best = false;
  bool json = false;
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

Result<Exit> create(Session& session, const FlArguments& arguments) {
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
  std::string target = fl_job_path(arguments.id) + "/model";
  if (arguments.round > 0) target += "?round=" + std::to_string(arguments.round);
  if (arguments.best) target += "?best=true";
  return save(session, std::move(target), arguments.file);
}

// --- metrics and clients

Result<Exit> save_metrics(Session& session, const FlArguments& arguments) {
  const char* const resource = arguments.clients ? "/metrics?clients=true" : "/metrics";
  return save(session, fl_job_path(arguments.id) + resource, arguments.file);
}

constexpr auto kFlClientColumns = std::to_array<Column>({
    {"CLIENT", "/client_id"},
    {"ANNOUNCED", "/announced"},
    {"DRAWN", "/rounds_drawn"},
    {"COUNTED", "/rounds_counted"},
    {"LAST", "/last_counted"},
});

Result<Exit> list_fl_clients(Session& session, const FlArguments& arguments) {
  return print_list(session, fl_job_path(arguments.id) + "/clients", arguments.list,
                    kFlClientColumns);
}

void add_fl_reports(CLI::App& fl, Commands& commands) {
  auto arguments = std::make_shared<FlArguments>();
  CLI::App* metrics = add_fl_verb(
      fl, "metrics", "Export a job's training and evaluation metrics as CSV", arguments->id);
  metrics->add_flag("--clients", arguments->clients, "include each client's values");
  metrics->add_option("-o,--file", arguments->file, "write to this file instead of standard output")
      ->type_name("FILE");
  commands.push_back({metrics, [arguments](Session& s) { return save_metrics(s, *arguments); }});

  CLI::App* clients =
      add_fl_verb(fl, "clients", "List a job's clients and how often each counted", arguments->id);
  declare_list(*clients, arguments->list);
  commands.push_back({clients, [arguments](Session& s) { return list_fl_clients(s, *arguments); }});
}

// --- pause, resume, stop and extend

Result<Exit> control_job(Session& session, const FlArguments& arguments, const std::string& verb) {
  const std::string body =
      verb == "extend" ? R"({"rounds":)" + std::to_string(arguments.rounds) + "}" : "{}";
  const auto response =
      session.post(fl_job_path(arguments.id) + "/" + verb, body, "application/json");
  if (!response || arguments.json) return print_object(response, arguments.json);
  VCP_TRY_ASSIGN(const auto job, parse_response<JobInfo>(*response));
  for (const std::string& warning : job.warnings) print_warning(warning);
  return print(progress_of(job) + "\n");
}

void add_fl_controls(CLI::App& fl, Commands& commands) {
  auto arguments = std::make_shared<FlArguments>();
  const auto add = [&](const char* name, const char* help) {
    CLI::App* verb = add_fl_verb(fl, name, help, arguments->id);
    verb->add_flag("--json", arguments->json, "print JSON");
    commands.push_back(
        {verb, [arguments, name](Session& s) { return control_job(s, *arguments, name); }});
    return verb;
  };
  add("pause", "Pause a job and keep the updates that it has");
  add("resume", "Continue a paused job");
  add("stop", "Complete a job now and keep its model");
  add("extend", "Give a job more rounds, even if it has completed")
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

Result<Exit> list(Session& session, const FlArguments& arguments) {
  std::string target = "/fl/jobs";
  if (!arguments.state.empty()) target += "?state=" + client::percent_encode(arguments.state);
  return print_list(session, target, arguments.list, kJobColumns);
}

}  // namespace

std::string fl_job_path(std::string_view id) { return "/fl/jobs/" + client::percent_encode(id); }

CLI::App* add_fl_verb(CLI::App& fl, const char* name, const char* help, std::string& id) {
  CLI::App* verb = fl.add_subcommand(name, help);
  verb->add_option("id", id, "the job")->type_name("JOB")->required();
  return verb;
}

void add_fl(CLI::App& app, Commands& commands) {
  CLI::App* fl = app.add_subcommand("fl", "Train models with federated learning");
  auto arguments = std::make_shared<FlArguments>();
  auto add_verb = [fl, arguments](const char* name, const char* help) {
    return add_fl_verb(*fl, name, help, arguments->id);
  };

  CLI::App* create_app = fl->add_subcommand("create", "Create a job and print its id");
  create_app
      ->add_option("FILE", arguments->file,
                   "JSON file with a request body for POST /fl/jobs, or - for standard input")
      ->required();
  create_app->add_option("--model", arguments->model,
                         "file with the initial model, which starts the job");
  create_app->add_flag("--json", arguments->json, "print JSON");
  commands.push_back({create_app, [arguments](Session& s) { return create(s, *arguments); }});

  CLI::App* status_app = add_verb("status", "Show a job");
  status_app->add_flag("--json", arguments->json, "print JSON");
  commands.push_back({status_app, [arguments](Session& s) {
                        return print_object(s.get(fl_job_path(arguments->id)), arguments->json);
                      }});

  add_fl_watch(*fl, commands);

  CLI::App* model_app = add_verb("model", "Download a job's global model");
  CLI::Option* round =
      model_app->add_option("--round", arguments->round,
                            "download the model that this round starts from (default: the latest)");
  model_app->add_flag("--best", arguments->best, "download the model that keep_best has chosen")
      ->excludes(round);
  model_app
      ->add_option("-o,--file", arguments->file, "write to this file instead of standard output")
      ->type_name("FILE");
  commands.push_back({model_app, [arguments](Session& s) { return save_model(s, *arguments); }});

  add_fl_reports(*fl, commands);
  add_fl_controls(*fl, commands);
  add_fl_audit(*fl, commands);

  auto declare_filter = [arguments](CLI::App& verb) {
    verb.add_option("--state", arguments->state, "only jobs in this state")
        ->check(CLI::IsMember({"waiting", "running", "paused", "completed"}));
    declare_list(verb, arguments->list);
  };
  add_list(*fl, "List jobs, newest first", commands, declare_filter,
           [arguments](Session& s) { return list(s, *arguments); });
}

}  // namespace vcp::cli
