// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace vcp::cli {

/// Reports the progress of a long operation on standard error. On a terminal, it updates one line
/// in place and erases it at the end. Otherwise it prints a line whenever the reason changes.
class Progress {
 public:
  Progress();
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  /// Returns whether standard error is a terminal.
  [[nodiscard]] bool visible() const { return visible_; }

  /// Updates the display. `done` is the completed fraction, from 0 to 1, if known. `reason` says
  /// what the operation is waiting for.
  void show(std::string_view status, std::optional<double> done, const std::string& reason);

  /// Like `show`, for an operation that cannot go on. Without a terminal, `show` stays silent at
  /// first, but this does not.
  void show_obstacle(std::string_view status, std::optional<double> done,
                     const std::string& reason);

 private:
  using Clock = std::chrono::steady_clock;

  bool visible_;
  bool has_met_obstacle_ = false;
  Clock::time_point start_ = Clock::now();
  std::string last_reason_ = {};  ///< the last reason printed, when not on a terminal
};

/// Clears the progress line, so that something else can be written to standard error.
void clear_line();

/// Formats a line such as "running  [######........]  12 s: on worker". Omits the bar if `done` is
/// unknown.
[[nodiscard]] std::string progress_line(std::string_view status, std::optional<double> done,
                                        std::chrono::seconds elapsed, std::string_view reason);

}  // namespace vcp::cli
