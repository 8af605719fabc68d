// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "lease_table.hpp"
#include "prefetch.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/node/link.hpp"
#include "wakeup.hpp"

namespace vcp::node {

/// Sends the lease table's finished results in groups, and retries until the coordinator has
/// settled each one. Thread-safe.
class Reporter {
 public:
  struct Hooks {
    std::function<Load()> load;
    std::function<void()> on_progress;  ///< a thread or a slot is free, or `is_active` may be false
    std::function<void()> on_unknown_node;  ///< the coordinator no longer knows the node
  };

  /// Arguments passed by reference must outlive this object. At most `max_uploads` results with
  /// files or states are sent at once, because each needs a connection.
  Reporter(Executor executor, Link& link, LeaseTable& lease_table, Random& random,
           std::size_t max_uploads, Hooks hooks);

  void start();

  /// Signals that the lease table has finished results.
  void notify() { finished_.notify(); }

  /// Cuts short any backoff, so that failed results are retried promptly.
  void retry_now();

  /// Stops retrying. Call it repeatedly until `is_active` returns false.
  void stop();

  [[nodiscard]] bool is_active() const { return coroutines_ > 0; }
  [[nodiscard]] bool is_sending_files() const { return uploaders_ > 0; }

  /// Returns the number of results that the coordinator has accepted.
  [[nodiscard]] std::uint64_t accepted() const { return accepted_; }

 private:
  void spawn(Async<void> work);
  [[nodiscard]] Async<bool> gather(std::chrono::milliseconds delay);
  [[nodiscard]] Async<void> send_groups();
  void send_files_separately(std::vector<Report>& reports);
  [[nodiscard]] bool queue_upload(Report report);
  [[nodiscard]] std::optional<Report> take_upload();
  [[nodiscard]] Async<void> send_uploads();
  [[nodiscard]] Async<void> send_with_files(std::vector<Report> report);
  void settle(std::vector<Report>& reports, const std::vector<Settlement>& settlements);
  [[nodiscard]] Async<void> pause_after_failure(client::Backoff& backoff);

  const Executor executor_;
  Link& link_;
  LeaseTable& lease_table_;
  Random& random_;
  const std::size_t max_uploads_;
  const Hooks hooks_;
  Wakeup finished_;

  std::atomic<bool> stopped_{false};
  std::atomic<bool> is_gathering_{false};
  std::atomic<unsigned> retry_now_calls_{0};  ///< number of calls to retry_now()
  std::atomic<int> coroutines_{0};
  std::atomic<int> sending_groups_{0};
  std::atomic<int> pausing_groups_{0};  ///< groups in backoff; no others are sent meanwhile
  std::atomic<std::uint64_t> accepted_{0};

  Mutex mutex_;
  std::deque<Report> uploads_ VCP_GUARDED_BY(mutex_);
  std::atomic<std::size_t> uploaders_{0};  ///< changed only under `mutex_`
};

}  // namespace vcp::node
