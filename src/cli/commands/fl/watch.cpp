// SPDX-License-Identifier: Apache-2.0
// Follows a learning job, and says what each figure covers.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>

#include "base/output/curve.hpp"
#include "commands/command.hpp"
#include "fl.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kCurveHeight = 10;
constexpr std::chrono::seconds kJobRefresh{1};
constexpr std::string_view kClippedMark = "  (clipped)";

struct FlWatchArguments : CommonArguments {
  std::string metric;
};

std::uint64_t closed_rounds(const JobInfo& job) {
  return std::max<std::uint64_t>(job.round, 1) - 1;
}

/// The state that `vcp fl watch` displays while a job runs.
struct TrainingView {
  std::string state;
  bool is_done = false;        ///< whether the job has completed as planned
  std::string line;            ///< the status line
  std::uint64_t closed = 0;    ///< the number of closed rounds fetched so far
  std::string metric;          ///< the metric to plot; empty until a round reports one
  std::vector<double> values;  ///< the metric's value in each round
  std::map<std::string, std::uint64_t> coverage;  ///< how many of those values cover what
  std::vector<std::string> news;  ///< one line per closed round that is not yet printed
};

std::string clients_text(std::uint64_t count) { return std::to_string(count) + " clients"; }

/// Returns the clients behind one of the means in a round or an evaluation.
template <class Figures>
std::string coverage_of(const Figures& figures, const std::string& metric) {
  for (const auto& [name, count] : figures.metric_clients) {
    if (name == metric) return clients_text(count);
  }
  return "at most " + clients_text(figures.client_count);
}

/// Appends the number of clients and the means, each with its own number if that differs.
template <class Figures>
void append_figures(std::string& line, const Figures& figures, bool is_clipped) {
  const std::string all = clients_text(figures.client_count);
  line += all;
  for (const auto& [name, value] : figures.metrics) {
    if (value) {
      append(line, "  ", name, ' ', Numeral(*value));
    } else {
      append(line, "  ", name, " null");
    }
    if (const std::string own = coverage_of(figures, name); own != all)
      append(line, " (", own, ')');
  }
  if (is_clipped) line += kClippedMark;
}

void add_round(const RoundInfo& round, TrainingView& training) {
  std::string line;
  append(line, "round ", Numeral(round.round), ": ");
  append_figures(line, round, round.clipped);
  for (const auto& [name, value] : round.metrics) {
    if (training.metric.empty()) training.metric = name;
    if (training.metric != name) continue;
    training.values.push_back(value.value_or(0));
    ++training.coverage[coverage_of(round, name) + (round.clipped ? ", clipped" : "")];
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
    if (round.evaluation.client_count == 0) continue;
    append(line, "\nevaluation of round ", Numeral(number), ": ");
    append_figures(line, round.evaluation, round.clipped);
    break;
  }
  return {};
}

void add_best_model(const JobInfo& job, std::string& line) {
  if (!job.keep_best) return;
  const std::string& metric = job.keep_best->metric;
  if (!job.best) return append(line, "\nbest model: no evaluation has ", metric, " yet");
  append(line, "\nbest model: round ", Numeral(job.best->round), ": ",
         clients_text(job.best->client_count), "  ", metric, ' ', Numeral(job.best->value));
  if (job.best->clipped) line += kClippedMark;
  if (job.best->rounds_not_compared == 0) return;
  append(line, "\nlater rounds that the same clients have not evaluated: ",
         Numeral(job.best->rounds_not_compared));
}

/// Fetches the job's state and the rounds that have closed since the last call.
Result<> poll_job(Session& session, const FlWatchArguments& arguments, TrainingView& training) {
  VCP_TRY_ASSIGN(const auto job, fetch<JobInfo>(session, fl_job_path(arguments.id)));
  const std::uint64_t closed = closed_rounds(job);
  training.line = progress_of(job);
  VCP_TRY(add_evaluation(session, job, training.line));
  add_best_model(job, training.line);
  training.is_done =
      job.state == "completed" && (job.reason.empty() || (job.best && job.best->plateau));
  if (!job.reason.empty()) training.line += "\n" + job.reason;
  for (const std::string& warning : job.warnings)
    training.line += "\nwarning: " + plain_text(warning);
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
  text += training.metric;
  for (const auto& [clients, rounds] : training.coverage) {
    append(text, "  (", Numeral(rounds), " rounds over ", clients, ')');
  }
  return text + "\n" + curve(training.values, terminal::terminal_width(), kCurveHeight);
}

/// Returns the text to print after a poll: a full screen on a terminal, or else a line per round.
std::string news(const TrainingView& training, bool on_terminal) {
  if (on_terminal) return terminal::screen(picture(training), {});
  std::string text;
  for (const std::string& line : training.news) text += line + "\n";
  return text;
}

/// Follows a job until it completes or pauses. Shows a chart on a terminal, or a line per round.
Result<Exit> watch_job(Session& session, const FlWatchArguments& arguments) {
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
  return training.is_done ? Exit::success : Exit::failure;
}

}  // namespace

std::string progress_of(const JobInfo& job) {
  std::string line = plain_text(job.name) + ": " + job.state + ", ";
  append(line, Numeral(closed_rounds(job)), " of ", Numeral(job.rounds), " rounds done, ",
         Numeral(job.cohort.accepted), " of ", Numeral(job.cohort.target_clients), " updates");
  return line;
}

void add_fl_watch(const Group& jobs) {
  auto arguments = std::make_shared<FlWatchArguments>();
  CLI::App* verb =
      jobs.add({"watch", "Follow a job until it ends; exits with 1 if it pauses or is cut short",
                kId | kWaits, "--metric loss"},
               arguments, watch_job);
  verb->add_option("--metric", arguments->metric, "which of the clients' metrics to plot");
}

}  // namespace vcp::cli
