// SPDX-License-Identifier: Apache-2.0
// `vcp sets check` and `vcp tasks check`.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "api/release.hpp"
#include "api/responses.hpp"
#include "base/output/progress.hpp"
#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "command.hpp"
#include "sets/items.hpp"
#include "sets/set_waiting.hpp"
#include "tasks/doubt.hpp"
#include "tasks/repair.hpp"
#include "tasks/retry_options.hpp"
#include "tasks/run_ids.hpp"
#include "tasks/stage.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::chrono::milliseconds kFirstCheckPause{20};
constexpr std::chrono::milliseconds kLongestCheckPause{1'000};

/// Drawing from a set of a million rows reads them all.
constexpr std::chrono::minutes kDrawTimeout{10};

constexpr std::size_t kShownFindings = 10;

struct CheckArguments : CommonArguments {
  std::optional<std::uint32_t> sample;
  std::vector<std::uint32_t> indexes;
  std::optional<std::string> node;
  bool repair = false;
  bool cancel = false;
};

struct ReceivedCheck {
  CheckInfo info;
  std::string text;
};

std::string check_command_of(const StageId& stage) {
  return (stage.is_set ? "vcp sets check " : "vcp tasks check ") + stage.id;
}

std::string check_route_of(const StageId& stage) { return route_of_stage(stage) + "/check"; }

std::string check_body(const CheckArguments& arguments) {
  Json body = Json::object();
  if (arguments.sample) body["sample"] = *arguments.sample;
  if (!arguments.indexes.empty()) body["indexes"] = arguments.indexes;
  if (arguments.node) body["node_id"] = *arguments.node;
  return body.dump();
}

Result<ReceivedCheck> receive_check(Result<std::string> response) {
  VCP_TRY(response);
  VCP_TRY_ASSIGN(CheckInfo info, parse_response<CheckInfo>(*response));
  return ReceivedCheck{std::move(info), std::move(*response)};
}

/// Orders the check, or joins it if it is running, and waits for its end.
Result<ReceivedCheck> run_check(Session& session, const StageId& stage, const std::string& body) {
  const std::string route = check_route_of(stage);
  VCP_TRY_ASSIGN(auto check,
                 receive_check(session.post(route, body, "application/json", kDrawTimeout)));
  const std::string hint = "\nvcp: the check continues; repeat the command to follow it, or run `" +
                           check_command_of(stage) + " --cancel`\n";
  const SignalCallback on_signal(
      [hint] { (void)!::write(STDERR_FILENO, hint.data(), hint.size()); });
  wait_when_unreachable(session, "the check continues when it is back, and vcp keeps waiting");
  const std::string created_at = check.info.created_at;
  Progress progress;
  for (auto pause = kFirstCheckPause; check.info.status == "running";
       pause = std::min(pause * 3 / 2, kLongestCheckPause)) {
    const CheckInfo& info = check.info;
    const double done = static_cast<double>(info.right + info.wrong + info.not_compared) /
                        static_cast<double>(info.drawn);
    progress.show("checking", done,
                  info.is_yielding ? "the coordinator first verifies other tasks" : "");
    std::this_thread::sleep_for(pause);
    Result<std::string> response = session.get(route);
    if (!response && response.error().code == Code::not_found) {
      return fail(Code::conflict,
                  stage_name(stage) + " was deleted during its check. " + info.summary);
    }
    VCP_TRY_ASSIGN(check, receive_check(std::move(response)));
    if (check.info.created_at != created_at) {
      return fail(Code::conflict, "the check has ended, but a newer one has replaced its report");
    }
  }
  return check;
}

Result<ReceivedCheck> cancel_check(Session& session, const StageId& stage) {
  return receive_check(session.post(check_route_of(stage) + "/cancel", "", ""));
}

std::string finding_text(const CheckFinding& finding) {
  std::string text = "task " + finding.task_id;
  if (finding.index) text = "row " + std::to_string(*finding.index) + " (" + text + ")";
  text += finding.outcome == "wrong" ? " is wrong: " : " was not compared: ";
  return plain_text(text + finding.detail);
}

std::string source_text(Session& session, const StageId& source) {
  const Result<std::string> found = session.get(route_of_stage(source));
  if (!found && found.error().code == Code::not_found) {
    return "The earlier stage " + source.id + " has been deleted, so it cannot be checked.";
  }
  return "To check an earlier stage, run `" + check_command_of(source) + "`.";
}

std::string report_text(Session& session, const CheckInfo& check) {
  std::vector<CheckFinding> findings = check.findings;
  std::ranges::sort(findings, {}, [](const CheckFinding& each) {
    return std::pair(each.outcome != "wrong", each.index);
  });
  std::string text = plain_text(check.summary) + '\n';
  std::set<std::string> caught;
  for (std::size_t i = 0; i < findings.size(); ++i) {
    if (i < kShownFindings) text += "  " + finding_text(findings[i]) + '\n';
    caught.insert(findings[i].nodes.begin(), findings[i].nodes.end());
  }
  if (findings.size() > kShownFindings) text += "  `--json` lists up to 100 rows.\n";
  if (!caught.empty()) text += plain_text("Caught: " + CLI::detail::join(caught, ", ")) + '\n';
  for (const StageId& source : check.sources)
    text += plain_text(source_text(session, source)) + '\n';
  return text;
}

/// Returns the doubts about the checked results, with repairs that cover the later stages too.
Result<Doubt> doubt_after(Session& session, const StageId& stage, const CheckInfo& check) {
  Doubt doubt;
  StageId own = stage;
  if (stage.is_set) {
    VCP_TRY_ASSIGN(const SetInfo set, fetch_set_info(session, stage.id));
    doubt.add_set(stage.id, set);
  } else {
    VCP_TRY_ASSIGN(const auto task, fetch<TaskInfo>(session, route_of_stage(stage)));
    if (!task.repaired_as.empty()) {
      warn_if_doubtful(session, task);  // This names the task that has replaced it.
      return doubt;
    }
    if (!task.set_id.empty()) own = {task.set_id, true};
    if (task.suspect || task.suspect_inputs)
      ++(task.suspect ? doubt.suspect : doubt.suspect_inputs);
    for (const StageId& source : task.suspect_sources) doubt.add_repair({source, true});
  }
  // A set that is still running does not count its doubts.
  const bool needs_repair = !doubt.empty() || check.verdict == "wrong";
  if (needs_repair && doubt.repairs.empty()) doubt.add_repair({own, true});
  for (RepairRequest& repair : doubt.repairs) repair.dependents = true;
  return doubt;
}

/// Returns whether no result is left in doubt.
Result<bool> repair_doubt(Session& session, const Doubt& doubt) {
  bool is_sound = true;
  for (const RepairRequest& request : doubt.repairs) {
    std::cerr << "vcp: running `" << plain_text(request.command()) << "`\n";
    VCP_TRY_ASSIGN(const FinishedRepair finished, run_repair(session, request));
    // A later repair also counts the stages that it shares with earlier ones.
    is_sound = finished.report.left == 0 && finished.report.failed == 0;
  }
  return is_sound;
}

Result<Exit> check_stage(Session& session, const CheckArguments& arguments) {
  VCP_TRY(require_release(session, kReleaseWithChecks, "a check needs", "checked"));
  const bool is_set = arguments.collection == "/sets";
  VCP_TRY_ASSIGN(const std::string id, run_or_same(session, arguments.id));
  const StageId stage{id, is_set || id != arguments.id};
  if (arguments.repair && stage.is_set) VCP_TRY(wait_for_set_end(session, stage.id));
  VCP_TRY_ASSIGN(const auto ended, arguments.cancel
                                       ? cancel_check(session, stage)
                                       : run_check(session, stage, check_body(arguments)));
  VCP_TRY(print(arguments.json ? ended.text + '\n' : report_text(session, ended.info)));
  std::cout.flush();
  const CheckInfo& found = ended.info;
  const bool is_whole = found.status == "finished" && found.not_compared + found.not_ended == 0;
  const Exit unless_wrong = is_whole ? Exit::success : Exit::inconclusive;
  const Exit exit = found.verdict == "wrong" ? Exit::wrong_result : unless_wrong;
  VCP_TRY_ASSIGN(const Doubt doubt, doubt_after(session, stage, found));
  if (doubt.repairs.empty()) return exit;
  if (!arguments.repair) {
    print_warning((doubt.empty() ? "results are suspect" : doubt.counts_text()) + "; " +
                  doubt.remedy());
    return exit;
  }
  VCP_TRY_ASSIGN(const bool is_sound, repair_doubt(session, doubt));
  if (is_sound) return unless_wrong;
  return exit == Exit::success ? Exit::inconclusive : exit;
}

void declare_rows(CLI::App& verb, CheckArguments& arguments) {
  add_count(verb, "--sample", arguments.sample,
            "run only this many rows, drawn at random; 300 right ones show with 95 % confidence "
            "that fewer than 1 % are wrong")
      ->check(CLI::Range(1, 100'000));
  declare_indexes(verb, arguments.indexes);
  verb.add_option("--node", arguments.node, "only the tasks that a node of this name has answered")
      ->check(check_utf8);
}

}  // namespace

void add_check(const Group& sets_or_tasks, bool is_set) {
  const auto arguments = std::make_shared<CheckArguments>();
  CLI::App* const verb = sets_or_tasks.add(
      {"check",
       std::string("Make the coordinator run ") +
           (is_set ? "completed tasks" : "a completed task") +
           " again; exit with 4 if a result is wrong, and with 3 if one could not be compared",
       kId | kJson | kWaits, is_set ? "--sample 300" : ""},
      arguments, check_stage);
  if (is_set) declare_rows(*verb, *arguments);
  CLI::Option* const repair = verb->add_flag("--repair", arguments->repair,
                                             "then repair the results that are in doubt, and the "
                                             "later stages; exit with 0 if none is left");
  verb->add_flag("--cancel", arguments->cancel,
                 "cancel the check if it is running, and show what it has found")
      ->excludes(repair);
}

}  // namespace vcp::cli
