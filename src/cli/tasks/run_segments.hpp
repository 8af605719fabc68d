// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// The segments of a run, as the server describes them.
namespace vcp::cli {

struct RunSegment {
  std::string task_id;
  std::string status;
  bool wants_next = false;

  [[nodiscard]] bool is_completed() const { return status == "completed"; }
};

/// Returns whether a task is a segment whose program asked for another one.
[[nodiscard]] bool task_wants_next(const TaskInfo& task);

/// Returns whether a receipt is for a segment whose program asked for another one.
[[nodiscard]] bool receipt_wants_next(const json::Value& receipt);

/// Returns the segments of the run with this set id in order, or none if there is no such set.
/// Fails for a set that is not a run.
[[nodiscard]] Result<std::vector<RunSegment>> list_segments(Session& session,
                                                            const std::string& id);

/// Returns the segment that follows a task, or nullopt if there is none.
[[nodiscard]] Result<std::optional<RunSegment>> find_next_segment(Session& session,
                                                                  const std::string& task);

/// Fails unless the last of `segments`, which must not be empty, completed the run.
[[nodiscard]] Result<> require_run_result(const std::vector<RunSegment>& segments);

/// Prints a note to standard error if the task is suspect, or is a segment that did not end its
/// run. With `or_last`, also prints it for the last of several segments.
void print_task_notes(Session& session, const std::string& task, bool or_last = false);

}  // namespace vcp::cli
