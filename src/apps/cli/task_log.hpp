// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "cli/command.hpp"
#include "cli/session.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns the log of a task's result, with a line wherever a part of it is missing.
[[nodiscard]] std::string shown_log(const json::Value& task);

/// Returns the last line of a task's log, which usually says why it failed. If the end of the log
/// is missing, returns a notice instead, since the last line is then not the program's last.
[[nodiscard]] std::string last_log_line(const json::Value& task);

/// Reads a task's log while the program writes it.
class TaskLog {
 public:
  /// `session` must outlive it.
  TaskLog(Session& session, const std::string& task);

  /// Gets all of the log so far, as shown_log() has it, whenever there is more. An error ends
  /// the reading.
  using Show = std::function<Result<>(const std::string& log)>;

  /// Reads until the task has ended or the time is up. Returns whether it has ended.
  [[nodiscard]] Result<bool> follow(std::chrono::seconds at_most, const Show& show);

 private:
  [[nodiscard]] Result<> read_event(std::string_view data);

  Session& session_;
  std::string target_;
  std::string position_ = "0";  ///< where the log continues
  KeptLog log_;
  bool truncated_ = false;
  bool ended_ = false;
};

/// What has been printed of a log. It may turn out to be that of a run which does not count.
class PrintedLog {
 public:
  /// `descriptor` is where it is printed. On a terminal, control characters become escapes.
  explicit PrintedLog(int descriptor);

  /// What to print next, given the log so far. Says on standard error if it starts over.
  [[nodiscard]] std::string next(std::string_view log);

 private:
  bool is_terminal_;
  std::string printed_;
};

/// Prints the log of an ended task, or with `follow` that of any task as it grows.
[[nodiscard]] Result<Exit> print_log(Session& session, const std::string& task, bool follow);

}  // namespace vcp::cli
