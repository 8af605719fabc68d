// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "session.hpp"
#include "task_log.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

/// How long each long poll waits for a task or set to end while progress is shown on a terminal.
inline constexpr std::chrono::seconds kInteractiveWait{1};

/// The time added to a long poll's wait to get its request timeout.
inline constexpr std::chrono::seconds kWaitMargin{30};

/// The fields of a task's JSON that are needed while waiting for it.
struct TaskState {
  std::string id = {};
  std::string status = {};
  std::string stage = {};           ///< the status and, for a segment, its run's progress
  std::string run = {};             ///< for a segment, its run's set id
  std::optional<double> done = {};  ///< for a multi-node task, the fraction of ranks finished

  [[nodiscard]] bool ended() const {
    return status == "completed" || status == "failed" || status == "cancelled";
  }
};

[[nodiscard]] Result<TaskState> state_of(const std::string& task);

/// Waits for a task, or its whole run, to end, even across server restarts, and shows what it is
/// waiting for. `task` is the task's last known JSON; the final JSON is returned. If an error or a
/// signal interrupts the wait, the task continues and its id is reported on standard error. With
/// `printed`, the log is streamed to the terminal while the program writes it.
[[nodiscard]] Result<std::string> wait_for_end(Session& session, std::string task,
                                               PrintedLog* printed = nullptr);

/// Returns a sentence that says what a task is waiting for, or "" if the server does not say.
[[nodiscard]] std::string reason_of(const json::Value& explanation);

}  // namespace vcp::cli
