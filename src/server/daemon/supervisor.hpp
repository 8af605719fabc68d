// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>

#include "vcp/base/async.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/http/tls.hpp"

namespace vcp::daemon {

/// Handles signals and reports to systemd for the whole life of the process, which outlasts the
/// event loops that are replaced when leadership changes. Thread-safe.
///
/// SIGHUP reviews the settings and reloads the certificate. SIGTERM and SIGINT request a stop. They
/// end the process with status 0 if it does not exit in time, or immediately if it was never ready.
/// That is as safe as a crash: everything that was acknowledged is durable.
class Supervisor {
 public:
  /// Keeps SIGHUP pending until a Supervisor exists. Call it at the start of main().
  static void hold_sighup();

  /// Blocks the signals in the calling thread and in all threads that it starts later, so no other
  /// thread may exist yet. `certificate` is null without TLS.
  Supervisor(std::shared_ptr<http::Certificate> certificate, std::function<void()> review_settings,
             std::chrono::milliseconds stop_timeout);

  [[nodiscard]] std::stop_token stop_token() const { return stop_.get_token(); }
  [[nodiscard]] bool is_stopping() const { return stop_.stop_requested(); }

  /// Reports that the process is serving requests, as a leader or as a standby.
  void report_ready(std::string_view status);

  /// Reports that the process is busy outside an event loop, and extends the watchdog timeout until
  /// the next report_ready().
  void report_busy(std::string_view status);

  /// Feeds the watchdog and updates the status, for as long as the calling event loop runs.
  Async<void> feed_watchdog(std::function<std::string()> status);

 private:
  void watch_signals(const std::stop_token& ended);
  void reload();
  void begin_stop();
  void report_alive(std::string_view status);

  const std::shared_ptr<http::Certificate> certificate_;
  const std::function<void()> review_settings_;
  const std::chrono::milliseconds stop_timeout_;
  const std::chrono::microseconds watchdog_;  ///< zero if the watchdog is disabled
  std::stop_source stop_;

  Mutex mutex_;  ///< also keeps the reports in order
  bool was_ready_ VCP_GUARDED_BY(mutex_) = false;
  bool is_busy_ VCP_GUARDED_BY(mutex_) = false;

  std::jthread thread_;
};

}  // namespace vcp::daemon
