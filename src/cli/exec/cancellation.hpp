// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <csignal>
#include <future>
#include <optional>
#include <string>
#include <thread>

#include "base/files/folder_entry.hpp"
#include "base/signal_callback.hpp"
#include "vcp/client/session.hpp"

namespace vcp::cli::exec {

/// Keeps SIGINT, SIGTERM and SIGHUP pending during its lifetime, except those that are ignored.
class BlockedSignals {
 public:
  BlockedSignals();
  ~BlockedSignals();
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

  [[nodiscard]] const sigset_t& signals() const { return signals_; }

  /// Returns whether one of them has arrived, and will take effect at the end of this lifetime.
  [[nodiscard]] bool has_pending() const;

 private:
  sigset_t signals_{};
  sigset_t before_{};
};

/// Cancels a task if one of those signals arrives, and then lets the signal end the process. It has
/// its own thread and connection, because the caller is usually in the middle of a request. Create
/// it before submitting the task. After --timeout, it says that the task continues.
class CancelOnSignal {
 public:
  explicit CancelOnSignal(client::SessionOptions connection);
  ~CancelOnSignal();
  CancelOnSignal(const CancelOnSignal&) = delete;
  CancelOnSignal& operator=(const CancelOnSignal&) = delete;

  /// Names the task. Call it at most once.
  void set_task(const std::string& id);

 private:
  void watch();
  void cancel();

  client::SessionOptions connection_;
  BlockedSignals blocked_;
  OwnedDescriptor arrivals_;
  OwnedDescriptor stop_;
  std::promise<std::string> task_;
  std::atomic<bool> is_cancelling_ = false;
  std::optional<SignalCallback> timeout_notice_;
  std::jthread thread_;
};

}  // namespace vcp::cli::exec
