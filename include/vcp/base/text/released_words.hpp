// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/cause.hpp"
#include "vcp/base/run_status.hpp"

// This is the only C++ unit that recognises our own messages by their words. It serves where a
// released format has no room for a cause. Released programs read the same words, so they must not
// change. Python has base/released_words.py, and the page has released_words.js.
namespace vcp {

/// The start of a detail with the cause `native_stack_full`.
inline constexpr std::string_view kFullStackDetail = "this machine's stack of ";

/// The end of a detail with the cause `predecessor_incomplete`.
inline constexpr std::string_view kPredecessorDetail = ", which it was to come after";

/// The start of the detail of a task that was cancelled because its source wrote no such file.
inline constexpr std::string_view kMissingFileDetail = "a file that it needs is missing: ";

/// The start of a set's `given_up` if a task's failure has stopped it. The task's id follows.
inline constexpr std::string_view kStoppedByFailure = "task ";

/// The end of a detail with the cause `no_running_clock`.
inline constexpr std::string_view kNoRunningClockDetail =
    "it kept reading a clock that does not advance as it computes (running_clock)";

/// The whole detail with the cause `unsatisfied_circuit`.
inline constexpr std::string_view kUnsatisfiedDetail = "the witness does not satisfy the circuit";

/// The start of a detail that ends with a circuit's own message.
inline constexpr std::string_view kRejectedInputsDetail = "the circuit rejects ";

/// The start of a detail whose rest says why the coordinator refused a result's files.
inline constexpr std::string_view kFilesNotKeptDetail = "its files cannot be kept: ";

/// A clause that the sandbox appends to a detail, with the value of a limit in its middle.
struct LimitClause {
  std::string_view start;
  std::string_view end;

  [[nodiscard]] std::string with(std::uint64_t limit) const {
    return std::string(start).append(std::to_string(limit)).append(end);
  }
};

inline constexpr LimitClause kMemoryLimitClause{"; it had hit its memory limit of ",
                                                " bytes (limits.memory_mb)"};
inline constexpr LimitClause kScratchLimitClause{"; it had filled its scratch space of ",
                                                 " bytes (limits.scratch_bytes)"};
inline constexpr std::string_view kFileNamesClause =
    "; it had created as many files and directories as it may";
inline constexpr std::string_view kNoDevNullClause =
    "; it had found no /dev/null (limits.dev_null)";

/// The start of the detail of a run that could not load its state. The cause is `unusable_state` if
/// the words of a StateFlaw follow. Anything else is a fault of the machine, such as a full disk.
inline constexpr std::string_view kStateNotLoadedDetail = "cannot continue from the state: ";

/// Returns the causes of a failure, the likeliest first. Nodes' reports and stored tasks hold them
/// only in the detail. Text that the detail quotes from the program is never taken for a cause.
[[nodiscard]] std::vector<FailureCause> failure_causes(RunStatus status, std::string_view detail);

[[nodiscard]] bool has_cause(RunStatus status, std::string_view detail, FailureCause cause);

/// Returns whether a task was cancelled with this detail because a source lacked a file.
[[nodiscard]] bool names_missing_file(std::string_view detail);

/// Returns whether a set's `given_up` tells of a failed task, rather than of its submitter.
[[nodiscard]] bool names_failed_task(std::string_view given_up);

/// Returns the cause of a problem from a coordinator before 0.5.0, if it is one that vcp reacts to.
[[nodiscard]] std::optional<Cause> cause_of_older_problem(const Error& problem);

/// Returns whether a coordinator refused a submission because it is too old for this member.
[[nodiscard]] bool predates_member(std::string_view message, std::string_view member);

// The following read the last line of a task's log. A program can write anything there, so these
// are its own statements and never become causes.

/// Returns whether the inference program says that it could not read its input as a batch.
[[nodiscard]] bool reports_unreadable_batch(std::string_view line);

/// Returns the text of the warning that a result outside /out was discarded, if the line is one.
[[nodiscard]] std::optional<std::string_view> discarded_result_warning(std::string_view line);

}  // namespace vcp
