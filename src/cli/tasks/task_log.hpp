// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "base/exit.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns the log from a task's result, with a marker line wherever a part is missing.
[[nodiscard]] std::string shown_log(const TaskInfo& task);

/// Returns the last line of a task's log, which usually says why it failed. If the end of the log
/// is missing, returns a notice instead, since the last line is then not the program's last.
[[nodiscard]] std::string last_log_line(const TaskInfo& task);

/// Returns whether the server says that the task has reached a checkpoint.
[[nodiscard]] bool has_saved_work(Session& session, const std::string& task);

/// Reads a task's log while the program writes it.
class TaskLog {
 public:
  /// `session` must outlive this object.
  TaskLog(Session& session, const std::string& task);

  /// A callback that receives the whole log so far, formatted as by shown_log(), whenever it grows.
  /// Returning an error stops the reading.
  using Show = std::function<Result<>(const std::string& log)>;

  /// Reads until the task has ended or the time is up. Returns whether it has ended.
  [[nodiscard]] Result<bool> follow(std::chrono::seconds at_most, const Show& show);

  [[nodiscard]] bool was_cancelled() const { return was_cancelled_; }
  [[nodiscard]] std::size_t cut_at() const { return log_.cut_at; }

 private:
  [[nodiscard]] Result<> read_event(std::string_view data);

  Session& session_;
  std::string target_;
  std::string position_ = "0";  ///< the event id to resume from
  KeptLog log_;
  bool truncated_ = false;
  bool ended_ = false;
  bool was_cancelled_ = false;
};

/// Tracks how much of a log has been printed. The log restarts if its attempt is discarded.
class PrintedLog {
 public:
  /// `descriptor` is where the log is printed. On a terminal, control characters are escaped.
  explicit PrintedLog(int descriptor);

  /// Returns the unprinted part of `log`. Warns on standard error if the log has restarted.
  /// `cut_at` is the offset at which its middle is omitted, or 0.
  [[nodiscard]] std::string next(std::string_view log, std::size_t cut_at = 0);

 private:
  [[nodiscard]] std::string take_rest(std::string_view log);

  bool is_terminal_;
  std::string printed_;
};

/// Prints the log of an ended task, or that of a task's saved work. With `follow`, accepts any task
/// and prints its log as it grows.
[[nodiscard]] Result<Exit> print_log(Session& session, const std::string& task, bool follow);

}  // namespace vcp::cli
