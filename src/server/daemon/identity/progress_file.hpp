// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <filesystem>
#include <memory>
#include <optional>
#include <stop_token>
#include <thread>

#include "formats.hpp"
#include "state/receipts/receipt_log.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::daemon {

/// Stores on the local disk the newest mesh state that this coordinator has seen, so that it can
/// detect a store that has been rolled back. Only `offer` is thread-safe.
class ProgressFile {
 public:
  using Checkpoint = std::shared_ptr<const server::ReceiptLog::Published>;

  explicit ProgressFile(std::filesystem::path path) : path_(std::move(path)) {}

  [[nodiscard]] Result<> load();

  [[nodiscard]] const std::optional<Progress>& seen() const { return seen_; }

  /// Records the state, and returns once it is on disk.
  [[nodiscard]] Result<> remember(const Progress& progress);

  /// Like `remember`, but only logs a failure, so that a failing disk does not stop the receipts.
  void try_to_remember(const Progress& progress);

  /// Queues a checkpoint whose receipts are durable. Does not block. Thread-safe.
  void offer(Checkpoint checkpoint);

  /// Starts the thread that records each offered checkpoint and then publishes it. Both arguments
  /// must outlive the thread, and `remember` must already have been called for their log.
  [[nodiscard]] std::jthread publish(server::ReceiptLog& receipts, const store::Backend& records);

 private:
  [[nodiscard]] Result<> write(const std::string& text) const;
  [[nodiscard]] Checkpoint wait_for_offer(const std::stop_token& stop);

  const std::filesystem::path path_;
  std::optional<Progress> seen_;
  bool is_written_ = true;  ///< whether the file contains `seen_`
  bool has_logged_failure_ = false;

  Mutex mutex_;
  std::condition_variable_any offered_;
  Checkpoint offer_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::daemon
