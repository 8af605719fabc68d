// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace vcp::node {

/// A prefetched lease that has waited this long for a thread is handed back for other nodes to run.
inline constexpr std::chrono::seconds kMaxQueueTime{5};

/// A snapshot of a node's workload.
struct Load {
  using Seconds = std::chrono::duration<double>;

  std::uint32_t slots = 1;               ///< maximum number of leases
  std::uint32_t threads = 1;             ///< maximum number of concurrent tasks
  std::uint32_t sent = 0;                ///< leases whose results are in flight
  std::uint32_t held = 0;                ///< all other leases
  std::uint32_t waiting = 0;             ///< leases in `held` that have not started, or paused
  std::uint32_t finished = 0;            ///< leases in `held` with a result to submit
  std::vector<Seconds> running = {};     ///< elapsed time of each running task
  std::optional<Seconds> per_task = {};  ///< recent average duration; empty at first
  Seconds round_trip{0};                 ///< round-trip time to the coordinator
};

/// Returns `Load::per_task` after another task has ended.
[[nodiscard]] Load::Seconds average_task_time(std::optional<Load::Seconds> earlier,
                                              Load::Seconds latest);

/// Returns how many leases to request now: one for each idle thread, plus as many as the threads
/// are expected to start within three round trips. The estimate uses the duration of recent tasks
/// and the elapsed time of running ones. As a result, a distant node fills its slots with short
/// tasks, but leaves long tasks in the queue for other nodes. While all threads are busy, leases
/// are requested only in batches, because one request per lease costs more than a short task.
[[nodiscard]] std::uint32_t leases_to_request(const Load& load);

/// Returns true if results are worth sending while another request is in flight. With only a few
/// leases, it is cheaper to batch them until that request completes.
[[nodiscard]] bool is_worth_second_request(const Load& load);

/// Returns how long to wait before submitting results, so that results that are nearly ready can
/// join the batch instead of waiting a round trip. Zero means that they should be sent now.
[[nodiscard]] std::chrono::milliseconds batching_delay(const Load& load);

/// Returns how long to wait before requesting `wanted` leases, so that results in flight arrive
/// first and free their slots. A request fills only the slots that are free when it arrives; the
/// rest would stay empty until the next one.
[[nodiscard]] std::chrono::milliseconds lease_request_delay(const Load& load, std::uint32_t wanted);

}  // namespace vcp::node
