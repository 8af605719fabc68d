// SPDX-License-Identifier: Apache-2.0
// `vcp tasks retry` and `vcp sets retry`.
#include <chrono>
#include <cstddef>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "api/responses.hpp"
#include "command.hpp"
#include "sets/creation.hpp"
#include "tasks/retry_options.hpp"
#include "tasks/run_ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

/// Retrying a set of a million tasks takes several minutes.
constexpr std::chrono::hours kRetryTimeout{1};

constexpr std::chrono::seconds kRetryStepInterval{1};

struct RetryArguments : CommonArguments {
  bool dependents = false;
  bool suspect = false;
  RetryOptions options;
};

Result<std::string> post_retry(Session& session, const std::string& target,
                               const std::string& body) {
  auto response = session.post(target, body, body.empty() ? "" : "application/json", kRetryTimeout);
  if (response) VCP_TRY(print_retry_report(*response, !body.empty()));
  return response;
}

/// Retries a set or a pipeline, in steps if the owner may not have all of its tasks pending at
/// once. Returns the last response. Older coordinators ignore the query.
Result<std::string> retry_in_steps(Session& session, const std::string& target,
                                   const std::string& body) {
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
  const std::string name = (stage.is_set ? "set " : "task ") + stage.id;
  if (!stage.refusal.empty()) return name + " cannot be retried: " + stage.refusal;
  return name + " is retried" + (stage.is_set ? "" : " as " + stage.retry_id);
}

/// Prints the id to follow for each stage, one per line. Fails if a stage was refused.
Result<Exit> retry_with_dependents(Session& session, const std::string& target,
                                   const std::string& body, bool as_json) {
  VCP_TRY_ASSIGN(const auto response, retry_in_steps(session, target + "/dependents", body));
  VCP_TRY_ASSIGN(const auto retried, parse_response<RetriedStages>(response));
  Exit exit = Exit::success;
  std::string ids;
  for (const RetriedStage& stage : retried.stages) {
    std::cerr << "vcp: " << terminal::strip_controls(outcome_of(stage)) << '\n';
    if (stage.is_set) {
      const auto set = fetch<SetInfo>(session, "/sets/" + client::percent_encode(stage.id));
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
Result<Exit> retry_suspect_tasks(Session& session, const std::string& body, bool as_json) {
  VCP_TRY_ASSIGN(const auto ids, find_suspect_tasks(session));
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
  return retried == ids.size() ? Exit::success : Exit::failure;
}

Result<Exit> retry(Session& session, const RetryArguments& arguments) {
  VCP_TRY_ASSIGN(const std::string body, retry_body(session, arguments.options));
  if (arguments.suspect) return retry_suspect_tasks(session, body, arguments.json);
  const bool is_set = arguments.collection == "/sets";
  VCP_TRY_ASSIGN(const std::string id,
                 is_set ? run_or_same(session, arguments.id) : Result<std::string>(arguments.id));
  const std::string target = arguments.collection + '/' + client::percent_encode(id) + "/retry";
  if (arguments.dependents) return retry_with_dependents(session, target, body, arguments.json);
  if (is_set) {
    VCP_TRY_ASSIGN(const auto set, retry_in_steps(session, target, body));
    warn_if_incomplete(parse_response<SetInfo>(set).value_or(SetInfo()));
    return print_object(set, arguments.json);
  }
  const auto response = post_retry(session, target, body);
  return print_member(response, "task_id", arguments.json);
}

CLI::Option* declare_dependents(CLI::App& verb, RetryArguments& arguments) {
  return verb.add_flag("--dependents", arguments.dependents,
                       "also retry the tasks and sets that were cancelled because of it, and print "
                       "the id of each stage");
}

}  // namespace

void add_tasks_retry(const Group& tasks) {
  const auto arguments = std::make_shared<RetryArguments>();
  CLI::App* verb = tasks.add(
      {"retry", "Run an ended task again, and print its new id", kId | kJson}, arguments, retry);
  CLI::Option* const id = verb->get_option("id")->required(false);
  CLI::Option* const dependents = declare_dependents(*verb, *arguments);
  verb->add_flag("--suspect", arguments->suspect,
                 "instead of one task, retry those whose results rest on a node that was caught "
                 "later, once each, and print the old and the new ids")
      ->excludes(id, dependents);
  declare(*verb, arguments->options);
  verb->parse_complete_callback([arguments, id] {
    if (id->count() == 0 && !arguments->suspect) throw CLI::RequiredError("id");
  });
}

void add_sets_retry(const Group& sets) {
  const auto arguments = std::make_shared<RetryArguments>();
  CLI::App* verb =
      sets.add({"retry", "Run the failed and cancelled tasks of a set again", kId | kJson},
               arguments, retry);
  declare_dependents(*verb, *arguments);
  declare(*verb, arguments->options);
}

}  // namespace vcp::cli
