// SPDX-License-Identifier: Apache-2.0
#include "fl.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <thread>

#include "command.hpp"
#include "files/files.hpp"
#include "json/responses.hpp"
#include "output/curve.hpp"
#include "output/print.hpp"
#include "output/warning.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxJobBytes = 1 << 20;
constexpr std::size_t kMaxModelBytes = std::size_t{4} << 30;
constexpr std::size_t kCurveHeight = 10;
constexpr std::chrono::seconds kJobRefresh{1};

struct FlArguments {
  std::string id;
  std::string file;
  std::string model;
  std::string state;
  std::string metric;
  std::uint64_t round = 0;
  std::uint64_t rounds = 0;
  ListArguments list;
  bool clients = false;
  bool json = false;
};

std::uint64_t closed_rounds(const JobInfo& job) {
  return std::max<std::uint64_t>(job.round, 1) - 1;
}

std::string progress_of(const JobInfo& job) {
  std::string line = plain_text(job.name) + ": " + job.state + ", ";
  append(line, Numeral(closed_rounds(job)), " of ", Numeral(job.rounds), " rounds done, ",
         Numeral(job.cohort.accepted), " of ", Numeral(job.cohort.target_clients), " updates");
  return line;
}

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

// --- watch

/// The state that `vcp fl watch` displays while a job runs.
struct TrainingView {
  std::string state;
  std::string reason;             ///< why the job is paused, or ended before its last round
  std::string line;               ///< the status line
  std::uint64_t closed = 0;       ///< the number of closed rounds fetched so far
  std::string metric;             ///< the metric to plot; empty until a round reports one
  std::vector<double> values;     ///< the metric's value in each round
  std::vector<std::string> news;  ///< one line per closed round that is not yet printed
};

void add_round(const RoundInfo& round, TrainingView& training) {
  std::string line;
  append(line, "round ", Numeral(round.round), ": ", Numeral(round.client_count), " clients");
  for (const auto& [name, value] : round.metrics) {
    if (value) {
      append(line, "  ", name, ' ', Numeral(*value));
    } else {
      append(line, "  ", name, " null");
    }
    if (training.metric.empty()) training.metric = name;
    if (training.metric == name) training.values.push_back(value.value_or(0));
  }
  if (round.epsilon_spent) append(line, "  epsilon ", Numeral(*round.epsilon_spent));
  if (const auto claim = round.record_epsilon_claimed) {
    append(line, "  epsilon for a record, as the sites claim, ", Numeral(*claim));
  }
  training.news.push_back(std::move(line));
}

Result<RoundInfo> fetch_round(Session& session, std::string_view job, std::uint64_t round) {
  return fetch<RoundInfo>(session, fl_job_path(job) + "/rounds/" + std::to_string(round));
}

/// Appends the newest evaluation to `line`. Evaluations follow their round, so this also looks at
/// the round before the last.
Result<> add_evaluation(Session& session, const JobInfo& job, std::string& line) {
  const std::uint64_t last = closed_rounds(job);
  for (std::uint64_t number = last; number > 0 && number + 1 >= last; --number) {
    VCP_TRY_ASSIGN(const auto round, fetch_round(session, job.job_id, number));
    const auto& [count, metrics] = round.evaluation;
    if (count == 0) continue;
    append(line, "\nevaluation of round ", Numeral(number), ": ", Numeral(count), " clients");
    for (const auto& [name, value] : metrics) {
      if (value) append(line, "  ", name, ' ', Numeral(*value));
    }
    break;
  }
  return {};
}

/// Fetches the job's state and the rounds that have closed since the last call.
Result<> poll_job(Session& session, const FlArguments& arguments, TrainingView& training) {
  VCP_TRY_ASSIGN(const auto job, fetch<JobInfo>(session, fl_job_path(arguments.id)));
  const std::uint64_t closed = closed_rounds(job);
  training.line = progress_of(job);
  VCP_TRY(add_evaluation(session, job, training.line));
  training.reason = job.reason;
  if (!training.reason.empty()) training.line += "\n" + training.reason;
  for (const std::string& client : job.waiting_for) {
    training.line += &client == &job.waiting_for.front() ? "\nwaiting for " : ", ";
    training.line += client;
  }
  if (job.state == "paused") training.line += "\nto continue: vcp fl resume " + job.job_id;
  for (; training.closed < closed; ++training.closed) {
    VCP_TRY_ASSIGN(const auto round, fetch_round(session, arguments.id, training.closed + 1));
    add_round(round, training);
  }
  training.state = job.state;
  return {};
}

std::string picture(const TrainingView& training) {
  std::string text = training.line + "\n\n";
  if (training.values.empty()) return text;
  return text + training.metric + "\n" +
         curve(training.values, terminal::terminal_width(), kCurveHeight);
}

/// Returns the text to print after a poll: a full screen on a terminal, or else a line per round.
std::string news(const TrainingView& training, bool on_terminal) {
  if (on_terminal) return terminal::screen(picture(training), {});
  std::string text;
  for (const std::string& line : training.news) text += line + "\n";
  return text;
}

/// Follows a job until it completes or pauses. Shows a chart on a terminal, or a line per round.
Result<Exit> watch(Session& session, const FlArguments& arguments) {
  const bool on_terminal = isatty(STDOUT_FILENO) != 0;
  TrainingView training;
  training.metric = arguments.metric;
  wait_when_unreachable(session,
                        "job " + arguments.id + " continues, and vcp is waiting to reconnect");
  while (true) {
    VCP_TRY(poll_job(session, arguments, training));
    VCP_TRY(print(news(training, on_terminal)));
    if (training.state == "completed" || training.state == "paused") break;
    training.news.clear();
    std::this_thread::sleep_for(kJobRefresh);
  }
  VCP_TRY(print(on_terminal ? "" : training.line + "\n"));
  const bool did_all = training.state == "completed" && training.reason.empty();
  return did_all ? Exit::success : Exit::failure;
}

// --- model

Result<Exit> save_model(Session& session, const FlArguments& arguments) {
  std::string target = fl_job_path(arguments.id) + "/model";
  if (arguments.round > 0) target += "?round=" + std::to_string(arguments.round);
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

  CLI::App* watch_app =
      add_verb("watch", "Follow a job until it ends; exits with 1 if it pauses or ends early");
  watch_app->add_option("--metric", arguments->metric, "which of the clients' metrics to plot");
  commands.push_back({watch_app, [arguments](Session& s) { return watch(s, *arguments); }});

  CLI::App* model_app = add_verb("model", "Download a job's global model");
  model_app->add_option("--round", arguments->round,
                        "download the model that this round starts from (default: the latest)");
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
