// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "task_log.hpp"

namespace vcp::cli {

/// How long each long poll waits for a task or set to end while progress is shown on a terminal.
inline constexpr std::chrono::seconds kInteractiveWait{1};

/// How long each long poll waits otherwise. The reason for a wait is asked for between polls.
inline constexpr std::chrono::seconds kUnattendedWait{3};

/// The time added to a long poll's wait to get its request timeout.
inline constexpr std::chrono::seconds kWaitMargin{30};

/// A task, and the exact text that the server sent for it.
struct ReceivedTask {
  TaskInfo info;
  std::string text;
};

/// Waits for a task, or its whole run, to end, even across server restarts, and shows what it is
/// waiting for. `task` is the task's last known JSON; the ended task is returned. If an error or a
/// signal interrupts the wait, the task continues and its id is reported on standard error. With
/// `printed`, the log is streamed to the terminal while the program writes it.
[[nodiscard]] Result<ReceivedTask> wait_for_end(Session& session, std::string task,
                                                PrintedLog* printed = nullptr);

/// Warns, once for each command, if the task's checkpoints are too far apart for its nodes. The
/// explanation says so too, but a terminal shows only its beginning.
void warn_of_rare_checkpoints(const TaskExplanation& explanation, const std::string& retry_command);

/// Returns whether the task needs a further node that the mesh does not have.
[[nodiscard]] bool lacks_nodes(const TaskExplanation& explanation);

/// Returns a sentence that says what a task is waiting for, or "" if the server does not say.
[[nodiscard]] std::string reason_of(const TaskExplanation& explanation);

}  // namespace vcp::cli
