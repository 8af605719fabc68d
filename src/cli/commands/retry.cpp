// SPDX-License-Identifier: Apache-2.0
// `vcp tasks retry` and `vcp sets retry`.
#include <chrono>
#include <cstddef>
#include <iostream>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "api/release.hpp"
#include "api/responses.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "sets/creation.hpp"
#include "sets/items.hpp"
#include "tasks/doubt.hpp"
#include "tasks/repair.hpp"
#include "tasks/retry_options.hpp"
#include "tasks/run_ids.hpp"
#include "tasks/stage.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::chrono::seconds kRetryStepInterval{1};

struct RetryArguments : CommonArguments {
  bool dependents = false;
  bool suspect = false;
  RetryOptions options;
};

Result<std::string> post_retry(Session& session, const std::string& target, const RetryBody& body) {
  auto response =
      session.post(target, body.text, body.text.empty() ? "" : "application/json", kRetryTimeout);
  if (response) VCP_TRY(print_retry_report(*response, body.has_changes));
  return response;
}

/// Retries a set or a pipeline, in steps if the owner may not have all of its tasks pending at
/// once. Returns the last response. Older coordinators ignore the query.
Result<std::string> retry_in_steps(Session& session, const std::string& target,
                                   const RetryBody& body) {
  for (std::string cursor;;) {
    auto response =
        post_retry(session, target + query_of({{"partial", "true"}, {"cursor", cursor}}), body);
    const bool is_first = cursor.empty();
    VCP_TRY_ASSIGN(cursor, string_member(response, "next_cursor"));
    if (cursor.empty()) return response;
    if (is_first) {
      std::cerr << "vcp: the limit of pending tasks is reached; keep vcp running, so that it can "
                   "retry the rest as there is room\n";
    }
    std::this_thread::sleep_for(kRetryStepInterval);
  }
}

/// Describes what has become of a stage, for standard error.
std::string outcome_of(const RetriedStage& stage) {
  const std::string name = stage_name({stage.id, stage.is_set});
  if (!stage.refusal.empty()) return name + " cannot be retried: " + stage.refusal;
  return name + " is retried" + (stage.is_set ? "" : " as " + stage.retry_id);
}

/// Prints the id to follow for each stage, one per line. Fails if a stage was refused.
Result<Exit> print_stages(Session& session, const std::string& response, bool as_json,
                          const std::vector<RepairedStage>& repaired = {}) {
  VCP_TRY_ASSIGN(const auto retried, parse_response<RetriedStages>(response));
  Exit exit = Exit::success;
  std::string ids;
  std::set<std::string> printed;
  for (const RepairedStage& stage : repaired) {
    printed.insert(stage.id);
    ids += terminal::strip_controls(stage.retry_id.empty() ? stage.id : stage.retry_id) + '\n';
  }
  for (const RetriedStage& stage : retried.stages) {
    if (printed.contains(stage.id)) continue;
    std::cerr << "vcp: " << terminal::strip_controls(outcome_of(stage)) << '\n';
    if (stage.is_set) {
      const auto set = fetch_set_info(session, stage.id);
      if (set) warn_if_incomplete(*set);
    }
    if (stage.refusal.empty()) {
      ids += terminal::strip_controls(stage.retry_id) + '\n';
    } else {
      exit = Exit::failure;
    }
  }
  VCP_TRY(print(as_json ? response + '\n' : ids));
  return exit;
}

void warn_of_remaining_doubt(const std::string& id, const SetInfo& set) {
  Doubt doubt;
  doubt.add_set(id, set);
  if (!doubt.empty()) print_warning(doubt.counts_text() + "; " + doubt.remedy());
}

/// Fails unless the repair leaves no result in doubt.
Result<Exit> repair_stage(Session& session, const RepairRequest& request, const RetryBody& body,
                          bool as_json) {
  VCP_TRY_ASSIGN(const FinishedRepair finished, run_repair(session, request, body.text));
  const RepairReport& report = finished.report;
  VCP_TRY_ASSIGN(const Exit exit,
                 request.dependents
                     ? print_stages(session, finished.response, as_json, report.stages)
                     : print_object(finished.response, as_json, "stages"));
  if (report.left == 0 && report.failed == 0) return exit;
  if (!request.dependents) {
    // Rows with suspect inputs need a repair that begins at an earlier stage.
    warn_of_remaining_doubt(request.stage.id,
                            fetch_set_info(session, request.stage.id).value_or(SetInfo()));
  }
  return Exit::failure;
}

/// Returns the suspect tasks that have not been run again, oldest first. Sets `set` to the set of
/// one of them, if any has one.
Result<std::vector<std::string>> find_suspect_tasks(Session& session, std::string& set) {
  std::vector<std::string> ids;
  for (std::string cursor;;) {
    VCP_TRY_ASSIGN(const auto page,
                   fetch<TaskPage>(session, "/tasks?suspect=true&limit=1000" + cursor));
    if (!page.items) return fail(Code::malformed, "the server's response is not a list");
    for (const TaskInfo& task : *page.items) {
      if (!task.retry_id.empty()) continue;
      ids.push_back(task.task_id);
      if (set.empty()) set = task.set_id;
    }
    if (page.next_cursor.empty()) return std::vector(ids.rbegin(), ids.rend());
    cursor = "&cursor=" + client::percent_encode(page.next_cursor);
  }
}

/// Prints a line with the old and the new id of each task. Fails if a task was refused.
Result<Exit> retry_suspect_tasks(Session& session, const RetryBody& body, bool as_json) {
  std::string set;
  VCP_TRY_ASSIGN(const auto ids, find_suspect_tasks(session, set));
  std::size_t retried = 0;
  for (const std::string& id : ids) {
    const auto response =
        post_retry(session, "/tasks/" + client::percent_encode(id) + "/retry", body);
    const Result<std::string> retry_id = string_member(response, "task_id");
    if (!retry_id) {
      if (client::is_transient(retry_id.error().code)) return std::unexpected(retry_id.error());
      std::cerr << terminal::strip_controls("vcp: task " + id +
                                            " cannot be retried: " + retry_id.error().message)
                << '\n';
      continue;
    }
    ++retried;
    const std::string line = as_json ? R"({"task_id":)" + json::quote(id) + R"(,"retry_id":)" +
                                           json::quote(*retry_id) + "}"
                                     : terminal::strip_controls(id + ' ' + *retry_id);
    VCP_TRY(print(line + '\n'));
  }
  if (ids.empty()) std::cerr << "vcp: no suspect task is left to retry\n";
  if (!set.empty() && !is_older_than(session, kReleaseWithRepairs).value_or(true)) {
    print_warning("sets keep their old results; repair each with a command like `" +
                  RepairRequest{.stage = {set, true}}.command() + '`');
  }
  return retried == ids.size() ? Exit::success : Exit::failure;
}

/// Says why a plain retry of a completed set will change nothing.
void explain_if_completed(Session& session, const std::string& id) {
  const SetInfo set = fetch_set_info(session, id).value_or(SetInfo());
  if (set.status != "completed") return;
  std::cerr
      << "vcp: every task of the set has completed, so none is retried; to read the new files "
         "of an earlier stage that was retried, submit the set again\n";
  warn_of_remaining_doubt(id, set);
}

Result<Exit> retry(Session& session, const RetryArguments& arguments) {
  const bool is_repair = arguments.suspect && !arguments.id.empty();
  VCP_TRY_ASSIGN(const RetryBody body, retry_body(session, arguments.options, is_repair));
  if (arguments.suspect && !is_repair) return retry_suspect_tasks(session, body, arguments.json);
  const bool is_set = arguments.collection == "/sets";
  VCP_TRY_ASSIGN(const std::string id,
                 is_set ? run_or_same(session, arguments.id) : Result<std::string>(arguments.id));
  const StageId stage{id, is_set};
  if (is_repair) return repair_stage(session, {stage, arguments.dependents}, body, arguments.json);
  const std::string target = route_of_stage(stage) + "/retry";
  if (arguments.dependents) {
    VCP_TRY_ASSIGN(const auto stages, retry_in_steps(session, target + "/dependents", body));
    return print_stages(session, stages, arguments.json);
  }
  if (is_set) {
    if (!arguments.options.chooses()) explain_if_completed(session, id);
    VCP_TRY_ASSIGN(const auto set, retry_in_steps(session, target, body));
    warn_if_incomplete(parse_response<SetInfo>(set).value_or(SetInfo()));
    const auto report = parse_response<RetryResponse>(set).value_or(RetryResponse()).retry;
    if (arguments.options.chooses() && report && report->tasks == 0) {
      print_warning("no failed or cancelled task is left that matches --index and --cause");
    }
    return print_object(set, arguments.json);
  }
  const auto response = post_retry(session, target, body);
  return print_member(response, "task_id", arguments.json);
}

void declare_dependents(CLI::App& verb, RetryArguments& arguments) {
  verb.add_flag(
      "--dependents", arguments.dependents,
      "also retry the tasks and sets that were cancelled because of it, or with --suspect "
      "read a result that changes, and print the id of each stage");
}

/// Throws, as CLI11 expects, if an option would make a repair compute something else.
void check_options_of_repair(const CLI::App& verb) {
  const std::set<std::string> allowed{"id",        "--suspect",      "--dependents",
                                      "--index",   "--max-time-sec", "--json",
                                      "--timeout", "--keep-trying",  "--help"};
  for (const CLI::Option* option : verb.get_options()) {
    if (option->count() == 0 || allowed.contains(option->get_name())) continue;
    throw CLI::ValidationError(option->get_name(),
                               "a repair with --suspect does not take this option");
  }
}

}  // namespace

void add_tasks_retry(const Group& tasks) {
  const auto arguments = std::make_shared<RetryArguments>();
  CLI::App* verb =
      tasks.add({"retry", "Run an ended task again, and print its new id", kId | kJson | kWaits},
                arguments, retry);
  CLI::Option* const id = verb->get_option("id")->required(false);
  declare_dependents(*verb, *arguments);
  verb->add_flag(
      "--suspect", arguments->suspect,
      "instead of one task, retry those whose results rest on a node that was caught "
      "later, once each, and print the old and the new ids; with an id and --dependents, "
      "repair that task and the stages after it, and wait for the end");
  declare(*verb, arguments->options);
  verb->parse_complete_callback([arguments, id, verb] {
    if (id->count() == 0 && (!arguments->suspect || arguments->dependents))
      throw CLI::RequiredError("id");
    if (id->count() == 0 || !arguments->suspect) return;
    if (!arguments->dependents)
      throw CLI::ValidationError("--suspect with an id needs --dependents");
    check_options_of_repair(*verb);
  });
}

void add_sets_retry(const Group& sets) {
  const auto arguments = std::make_shared<RetryArguments>();
  CLI::App* verb =
      sets.add({"retry", "Run the failed and cancelled tasks of a set again", kId | kJson | kWaits},
               arguments, retry);
  declare_dependents(*verb, *arguments);
  verb->add_flag("--suspect", arguments->suspect,
                 "repair the results that rest on a node that was caught later instead, wait for "
                 "the end, and say how many changed");
  declare_choice(*verb, arguments->options);
  declare(*verb, arguments->options);
  verb->parse_complete_callback([arguments, verb] {
    if (arguments->suspect) check_options_of_repair(*verb);
  });
}

}  // namespace vcp::cli
