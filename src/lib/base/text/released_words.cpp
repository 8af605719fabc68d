// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/released_words.hpp"

#include <algorithm>
#include <string>

#include "vcp/base/text/state_flaws.hpp"

namespace vcp {
namespace {

/// Reads the clauses that the sandbox appends to a detail, from the last to the first. It stops at
/// any other text. A program's own text, such as a function's name, is followed by a position, so
/// it is never reached.
std::vector<FailureCause> shortages_in(std::string_view detail) {
  // Removes a last clause that consists of `start`, a number, and `end`.
  const auto take = [&detail](std::string_view start, std::string_view end) {
    if (!detail.ends_with(end)) return false;
    std::string_view rest = detail.substr(0, detail.size() - end.size());
    if (!start.empty()) rest = rest.substr(0, rest.find_last_not_of("0123456789") + 1);
    if (!rest.ends_with(start)) return false;
    detail = rest.substr(0, rest.size() - start.size());
    return true;
  };
  std::vector<FailureCause> causes;
  if (take("", kNoDevNullClause)) {
    causes.push_back(FailureCause::no_dev_null);
  }
  take("", kFileNamesClause);
  if (take(kScratchLimitClause.start, kScratchLimitClause.end)) {
    causes.push_back(FailureCause::scratch_limit);
  }
  if (take(kMemoryLimitClause.start, kMemoryLimitClause.end)) {
    causes.push_back(FailureCause::memory_limit);
  }
  std::ranges::reverse(causes);
  return causes;
}

bool names_state_flaw(std::string_view detail) {
  if (!detail.starts_with(kStateNotLoadedDetail)) return false;
  detail.remove_prefix(kStateNotLoadedDetail.size());
  return std::ranges::any_of(kStateFlaws, [detail](const StateFlawWords& words) {
    return detail.starts_with(words.start);
  });
}

}  // namespace

std::vector<FailureCause> failure_causes(RunStatus status, std::string_view detail) {
  using enum FailureCause;
  switch (status) {
    case RunStatus::trap:
      if (detail == kUnsatisfiedDetail) return {unsatisfied_circuit};
      // This detail ends with the circuit's own message.
      if (detail.starts_with(kRejectedInputsDetail)) return {};
      return shortages_in(detail);
    case RunStatus::ok:
    case RunStatus::exit_code:
    case RunStatus::out_of_memory:
      return shortages_in(detail);
    case RunStatus::node_error:
      if (detail.starts_with(kFullStackDetail)) return {native_stack_full};
      if (names_state_flaw(detail)) return {unusable_state};
      return {};
    case RunStatus::timeout:
      if (detail.ends_with(kNoRunningClockDetail)) return {no_running_clock};
      return {};
    case RunStatus::output_too_large:
      if (detail.starts_with(std::string(kFilesNotKeptDetail) + "owner ")) return {storage_quota};
      return {};
    case RunStatus::cancelled:
      if (detail.ends_with(kPredecessorDetail)) return {predecessor_incomplete};
      return {};
    default:
      return {};
  }
}

bool has_cause(RunStatus status, std::string_view detail, FailureCause cause) {
  return std::ranges::count(failure_causes(status, detail), cause) > 0;
}

bool names_missing_file(std::string_view detail) { return detail.starts_with(kMissingFileDetail); }

bool names_failed_task(std::string_view given_up) {
  return given_up.starts_with(kStoppedByFailure);
}

std::optional<Cause> cause_of_older_problem(const Error& problem) {
  const std::string_view message = problem.message;
  if (message.starts_with("several ids begin with ")) return Cause::ambiguous_id;
  if (message.starts_with("the manifest belongs to another circuit") ||
      message.starts_with("the witness generator belongs to another circuit")) {
    return Cause::circuit_mismatch;
  }
  return std::nullopt;
}

bool predates_member(std::string_view message, std::string_view member) {
  return message.contains(std::string("/").append(member).append(": unknown member"));
}

bool reports_unreadable_batch(std::string_view line) {
  return line.starts_with("infer: the input is not a batch");
}

std::optional<std::string_view> discarded_result_warning(std::string_view line) {
  constexpr std::string_view kStart = "warning: ";
  if (!line.starts_with(kStart) || !line.contains(" discarded; write results under")) {
    return std::nullopt;
  }
  return line.substr(kStart.size());
}

}  // namespace vcp
