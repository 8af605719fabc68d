// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "cli/session.hpp"
#include "cli/task_log.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

/// How long one request waits for a task or set to end while somebody watches its progress.
inline constexpr std::chrono::seconds kWatchedWait{1};

/// How much longer than the wait a response may take.
inline constexpr std::chrono::seconds kWaitMargin{30};

/// What a command needs of a task's JSON.
struct TaskState {
  std::string id = {};
  std::string status = {};
  std::string stage = {};           ///< the status, and how far its run is if it is a segment
  std::string run = {};             ///< the set that this run is
  std::optional<double> done = {};  ///< of several nodes' work, the share that has come

  [[nodiscard]] bool ended() const {
    return status == "completed" || status == "failed" || status == "cancelled";
  }
};

[[nodiscard]] Result<TaskState> state_of(const std::string& task);

/// Waits for the end of a task, or of its run, also while the server restarts, and tells what it
/// waits for. `task` is what is known of it, and comes back as it is then. Whatever keeps it from
/// waiting to the end, a signal too, names the task on standard error, which goes on. With
/// `printed`, the log appears on a terminal while the program writes it.
[[nodiscard]] Result<std::string> wait_for_end(Session& session, std::string task,
                                               PrintedLog* printed = nullptr);

/// Why a task is not further, in a sentence; "" if the server does not say.
[[nodiscard]] std::string reason_of(const json::Value& explanation);

}  // namespace vcp::cli
