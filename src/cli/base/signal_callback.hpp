// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <csignal>
#include <cstdint>
#include <functional>
#include <string_view>

namespace vcp::cli {

/// Runs a callback if SIGINT, SIGTERM or SIGHUP arrives during this object's lifetime. Callbacks
/// run newest first, and then the signal terminates the program as usual. Not thread-safe.
class SignalCallback {
 public:
  /// `act` must be async-signal-safe: see signal-safety(7).
  explicit SignalCallback(std::function<void()> act);
  ~SignalCallback();
  SignalCallback(const SignalCallback&) = delete;
  SignalCallback& operator=(const SignalCallback&) = delete;

  /// Interrupts the program after this time as a signal would, but exits with Exit::timed_out.
  /// This ends any wait, even one for a coordinator that has frozen in the middle of a response.
  static void start_timeout(std::uint32_t seconds);

 private:
  static void run_all();
  static void handle(int signal);
  static void handle_timeout(int signal);

  static SignalCallback* newest;

  std::function<void()> act_;
  SignalCallback* older_;
};

/// Defers termination by SIGINT, SIGTERM or SIGHUP until this object is destroyed, so that partial
/// work can be undone first. A second signal terminates the program immediately. Only one
/// SignalHold may exist at a time, and no SignalCallback may exist with it.
class SignalHold {
 public:
  /// `notice` is written to standard error when a signal arrives.
  explicit SignalHold(std::string_view notice);
  ~SignalHold();
  SignalHold(const SignalHold&) = delete;
  SignalHold& operator=(const SignalHold&) = delete;

  [[nodiscard]] bool signal_received() const;

 private:
  std::array<void (*)(int), 3> before_{};
};

/// Defers termination by SIGPIPE until this object is destroyed. A write to a closed pipe fails
/// meanwhile, so a reader such as `head` cannot suppress a warning about what it has read.
class BrokenPipeHold {
 public:
  BrokenPipeHold();
  ~BrokenPipeHold();
  BrokenPipeHold(const BrokenPipeHold&) = delete;
  BrokenPipeHold& operator=(const BrokenPipeHold&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace vcp::cli
