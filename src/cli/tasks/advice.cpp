// SPDX-License-Identifier: Apache-2.0
#include "advice.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/json/text.hpp"
#include "base/shared_lists.hpp"
#include "stage.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {
namespace {

/// Returns the causes of a failure. An older coordinator and a local run give only the detail.
std::vector<std::string> causes_of(const TaskFailure& failure) {
  if (failure.causes) return *failure.causes;
  const auto reasons = names_of(RunStatus{});
  const auto reason = std::ranges::find(reasons, failure.reason);
  if (reason == reasons.end()) return {};
  std::vector<std::string> causes;
  const auto status = static_cast<RunStatus>(reason - reasons.begin());
  for (const FailureCause cause : failure_causes(status, failure.detail)) {
    causes.emplace_back(to_string(cause));
  }
  return causes;
}

const Json& advice_list() {
  static const Json kList = shared_json("advice.json");
  return kList;
}

/// Returns the clause that advice.json has for a reason or a cause, or "".
std::string listed_advice(const std::string& cause) {
  const Json& list = advice_list();
  return list.contains(cause) ? "; " + list.at(cause).at("vcp").get<std::string>() : "";
}

/// Guesses a remedy from the errors of the C library, Rust, Go and Python. Older nodes name no
/// limits, and no node names the rest.
std::string advice_on_log(std::string_view log) {
  if (log.contains("fatal error: out of memory")) return listed_advice("memory_limit");
  if (log.contains("No space left on device")) return listed_advice("scratch_limit");
  // Python prints the exception that ended it last. The program has handled any earlier ones.
  const std::string_view text = log.substr(0, log.find_last_not_of("\r\n") + 1);
  const std::string_view exception = text.substr(text.rfind('\n') + 1);
  if (exception.contains("/dev/std")) return "; the standard streams have no names in /dev";
  if (log.contains("Read-only file system") || log.contains("No usable temporary directory")) {
    return "; write results under /out, and for temporary files use --scratch-mb";
  }
  // Modules from vcp-build name this flag when they have no place to write.
  if (exception.contains("needs --out")) return std::string("; ") + kWorkingFolderAdvice;
  if (exception.contains("MemoryError")) return listed_advice("memory_limit");
  if (exception.contains("/dev/null")) return "; for /dev/null, use --dev-null";
  for (const Interpreter& interpreter : interpreters()) {
    const std::string missing = "No module named '" + interpreter.package + "'";
    if (!interpreter.package.empty() && exception.contains(missing)) {
      return interpreter.advice;
    }
  }
  if (exception.starts_with("ModuleNotFoundError")) {
    return "; send a module of your own with --file, and a package with --package";
  }
  return {};
}

std::string advised_command(const AdvisedRetry& retry) {
  std::string command = retry_command_of({retry.id, retry.is_set});
  if (retry.index) command += " --index " + std::to_string(*retry.index);
  if (retry.by_cause) command += " --cause " + retry.cause;
  if (retry.resumed > 0) command += " --resume";
  const Json& list = advice_list();
  if (list.contains(retry.cause) && list.at(retry.cause).contains("retry")) {
    command += ' ' + list.at(retry.cause).at("retry").at("vcp").get<std::string>();
  }
  return retry.dependents ? command + " --dependents" : command;
}

std::string advised_effect(const AdvisedRetry& retry) {
  const std::string until = retry.kept_until.empty() ? "" : " until " + retry.kept_until;
  if (!retry.is_set) {
    return retry.resumed > 0 ? "continues from the state that is kept" + until : "starts over";
  }
  std::string restart = "starts over with " + counted(retry.tasks - retry.resumed, "task");
  if (retry.resumed == 0) return restart;
  return "continues " +
         counted(retry.resumed, "task from the state that is", "tasks from the states that are") +
         " kept" + until + (retry.resumed < retry.tasks ? ", and " + restart : "");
}

}  // namespace

bool failed_with(const TaskInfo& task, FailureCause cause) {
  return std::ranges::count(causes_of(task.failure), to_string(cause)) > 0;
}

std::string advice_for(const TaskFailure& failure, std::string_view log, bool has_checkpoints) {
  // No limit of the task's own can make room in its owner's quota.
  if (std::ranges::count(causes_of(failure), "storage_quota") > 0)
    return listed_advice("storage_quota");
  std::string advice = listed_advice(failure.reason);
  if (failure.reason == "timeout" && !has_checkpoints) {
    advice += ", with --checkpoints for more than an hour";
  }
  for (const std::string& cause : causes_of(failure)) {
    if (advice.empty() || failure.reason == "timeout") advice += listed_advice(cause);
  }
  const bool has_run = failure.reason == "exit_code" || failure.reason == "trap";
  return advice.empty() && has_run ? advice_on_log(log) : advice;
}

std::optional<std::string> advice_on_retry(Session& session, const StageId& stage,
                                           bool has_checkpoints) {
  const auto advice = fetch<RetryAdvice>(session, route_of_stage(stage) + "/retry");
  if (!advice) return std::nullopt;
  std::string lines;
  for (const AdvisedRetry& retry : advice->retries) {
    // A short task that stands alone is best run again by the command that has just failed.
    if (!has_checkpoints && !retry.is_set && !retry.dependents) continue;
    lines +=
        terminal::strip_controls("vcp: `" + advised_command(retry) + "` " + advised_effect(retry)) +
        '\n';
  }
  return lines;
}

std::string advice_on_partial_output(const TaskInfo& task) {
  if (!task.checkpoints || !task.checkpoints->resumable) return {};
  return "vcp: `vcp tasks output " + terminal::strip_controls(task.task_id) +
         " --partial` gives what the program wrote up to its last verified checkpoint\n";
}

std::string_view advice_on_refusal(std::string_view message) {
  if (predates_member(message, "success_codes") || predates_member(message, "running_clock")) {
    return "; --success-codes and --running-clock need a coordinator of release 0.5.0 or later";
  }
  const bool is_old =
      predates_member(message, "checkpoints") || predates_member(message, "checkpoint_gas");
  return is_old ? "; checkpoints need a coordinator of release 0.4.0 or later" : "";
}

}  // namespace vcp::cli
