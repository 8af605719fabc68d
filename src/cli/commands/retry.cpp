// SPDX-License-Identifier: Apache-2.0
// `vcp tasks retry` and `vcp sets retry`.
#include <chrono>
#include <cstddef>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "api/print.hpp"
#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

/// Retrying a set of a million tasks takes several minutes.
constexpr std::chrono::hours kRetryTimeout{1};

struct RetryArguments {
  std::string id;
  bool dependents = false;
  bool suspect = false;
  bool json = false;
};

/// Describes what has become of a stage, for standard error.
std::string outcome_of(const RetriedStage& stage) {
  const std::string name = (stage.is_set ? "set " : "task ") + stage.id;
  if (!stage.refusal.empty()) return name + " cannot be retried: " + stage.refusal;
  return name + " is retried" + (stage.is_set ? "" : " as " + stage.retry_id);
}

/// Prints the id to follow for each stage, one per line. Fails if a stage was refused.
Result<Exit> retry_with_dependents(Session& session, const std::string& target, bool as_json) {
  VCP_TRY_ASSIGN(const auto response, session.post(target + "/dependents", {}, {}, kRetryTimeout));
  VCP_TRY_ASSIGN(const auto retried, parse_response<RetriedStages>(response));
  Exit exit = Exit::success;
  std::string ids;
  for (const RetriedStage& stage : retried.stages) {
    std::cerr << "vcp: " << terminal::strip_controls(outcome_of(stage)) << '\n';
    if (stage.refusal.empty()) {
      ids += terminal::strip_controls(stage.retry_id) + '\n';
    } else {
      exit = Exit::failure;
    }
  }
  VCP_TRY(print(as_json ? response + '\n' : ids));
  return exit;
}

/// Returns the suspect tasks that have not been run again, oldest first.
Result<std::vector<std::string>> find_suspect_tasks(Session& session) {
  std::vector<std::string> ids;
  for (std::string cursor;;) {
    VCP_TRY_ASSIGN(const auto page,
                   fetch<TaskPage>(session, "/tasks?suspect=true&limit=1000" + cursor));
    if (!page.items) return fail(Code::malformed, "the server's response is not a list");
    for (const TaskInfo& task : *page.items) {
      if (task.retry_id.empty()) ids.push_back(task.task_id);
    }
    if (page.next_cursor.empty()) return std::vector(ids.rbegin(), ids.rend());
    cursor = "&cursor=" + client::percent_encode(page.next_cursor);
  }
}

/// Prints a line with the old and the new id of each task. Fails if a task was refused.
Result<Exit> retry_suspect_tasks(Session& session, bool as_json) {
  VCP_TRY_ASSIGN(const auto ids, find_suspect_tasks(session));
  std::size_t retried = 0;
  for (const std::string& id : ids) {
    const auto response = session.post("/tasks/" + client::percent_encode(id) + "/retry", {}, {});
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
  return retried == ids.size() ? Exit::success : Exit::failure;
}

Result<Exit> retry(Session& session, const RetryArguments& arguments, bool is_set) {
  if (arguments.suspect) return retry_suspect_tasks(session, arguments.json);
  const std::string target =
      (is_set ? "/sets/" : "/tasks/") + client::percent_encode(arguments.id) + "/retry";
  if (arguments.dependents) return retry_with_dependents(session, target, arguments.json);
  const auto response = session.post(target, {}, {}, kRetryTimeout);
  return is_set ? print_object(response, arguments.json)
                : print_member(response, "task_id", arguments.json);
}

void add_retry(CLI::App& group, Commands& commands, bool is_set, const std::string& help) {
  const auto arguments = std::make_shared<RetryArguments>();
  CLI::App* const verb = group.add_subcommand("retry", help);
  CLI::Option* const id = verb->add_option("id", arguments->id, is_set ? "the set" : "the task")
                              ->type_name(is_set ? "SET" : "TASK")
                              ->required(is_set);
  CLI::Option* const dependents = verb->add_flag(
      "--dependents", arguments->dependents,
      "also retry the tasks and sets that were cancelled because of it, and print the "
      "id of each stage");
  if (!is_set) {
    verb->add_flag("--suspect", arguments->suspect,
                   "instead of one task, retry those whose results rest on a node that was caught "
                   "later, once each, and print the old and the new ids")
        ->excludes(id, dependents);
    verb->parse_complete_callback([arguments, id] {
      if (id->count() == 0 && !arguments->suspect) throw CLI::RequiredError("id");
    });
  }
  verb->add_flag("--json", arguments->json, "print JSON");
  commands.push_back(
      {verb, [arguments, is_set](Session& s) { return retry(s, *arguments, is_set); }});
}

}  // namespace

void add_tasks_retry(CLI::App& tasks, Commands& commands) {
  add_retry(tasks, commands, /*is_set=*/false, "Run an ended task again, and print its new id");
}

void add_sets_retry(CLI::App& sets, Commands& commands) {
  add_retry(sets, commands, /*is_set=*/true, "Run the failed and cancelled tasks of a set again");
}

}  // namespace vcp::cli
