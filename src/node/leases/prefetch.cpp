// SPDX-License-Identifier: Apache-2.0
#include "prefetch.hpp"

#include <algorithm>

#include "vcp/model/protocol/prefetch.hpp"

namespace vcp::node {

namespace {

/// The weight of the latest task in the moving average of task durations.
constexpr double kNewestWeight = 0.2;

/// The lower bound on the estimated task duration, since queueing has its own overhead.
constexpr Load::Seconds kMinTaskTime{1e-5};

/// While all threads are busy, this fraction of the prefetch target must be missing before more
/// leases are requested.
constexpr double kRefillFraction = 0.25;

/// Tasks this short finish by the dozen during one request, even on a local network.
constexpr Load::Seconds kShortTask{2e-4};
constexpr std::chrono::milliseconds kShortBatchingDelay{1};

/// Results are sent without delay once they occupy this fraction of the slots.
constexpr std::uint32_t kManyDivisor = 4;

/// While leases are queued, results wait for at most this fraction of them, and at most this long.
/// Each request costs the coordinator a write to disk, and both sides as much as a short task.
constexpr double kAwaitedFraction = 0.25;
constexpr Load::Seconds kLongestBatchingDelay{0.02};

/// With fewer leases, a second concurrent request for results costs more than it saves.
constexpr std::uint32_t kManyLeases = 64;

/// Fractions of a round trip by which results may be delayed: normally, and if all of the node's
/// leases will have finished by then.
constexpr double kShortPause = 1.0 / 16;
constexpr double kLongestPause = 1.0 / 4;

/// Estimates how many tasks the threads will start within the horizon at their current rate.
double starts_within_horizon(const Load& load) {
  if (!load.per_task) return 0;
  const auto horizon = protocol::prefetch_horizon(load.round_trip);
  auto per_task = std::max(*load.per_task, kMinTaskTime);
  double idle = static_cast<double>(load.threads) - static_cast<double>(load.running.size());
  double starts = std::max(idle, 0.0) * (horizon / per_task);
  for (auto elapsed : load.running) starts += horizon / std::max(per_task, elapsed);
  return starts;
}

std::chrono::milliseconds short_pause(const Load& load) {
  return std::chrono::floor<std::chrono::milliseconds>(kShortPause * load.round_trip);
}

/// Returns how long results can wait for queued leases without leaving a thread short of work.
std::chrono::milliseconds delay_for_queue(const Load& load, Load::Seconds per_task) {
  const auto between_results = per_task / load.threads;
  const auto delay =
      std::min(kAwaitedFraction * load.waiting * between_results, kLongestBatchingDelay);
  if (delay <= per_task) return {};  // Another result may not be ready by then.
  return std::chrono::floor<std::chrono::milliseconds>(delay);
}

}  // namespace

Load::Seconds average_task_time(std::optional<Load::Seconds> earlier, Load::Seconds latest) {
  return earlier ? *earlier + kNewestWeight * (latest - *earlier) : latest;
}

std::uint32_t leases_to_request(const Load& load) {
  if (load.held >= load.slots) return 0;
  auto free_slots = load.slots - load.held;
  auto busy = static_cast<std::uint32_t>(load.running.size()) + load.waiting;
  auto prefetch = static_cast<std::uint32_t>(
      std::min(starts_within_horizon(load), static_cast<double>(load.slots)));
  if (busy < load.threads) return std::min(free_slots, load.threads - busy + prefetch);

  auto queued = busy - load.threads;
  if (queued >= prefetch) return 0;
  auto missing = std::min(free_slots, prefetch - queued);
  auto worth_it = static_cast<std::uint32_t>(kRefillFraction * std::min(prefetch, load.slots));
  return missing >= worth_it ? missing : 0;
}

bool is_worth_second_request(const Load& load) { return load.held >= kManyLeases; }

std::chrono::milliseconds batching_delay(const Load& load) {
  if (!load.per_task) return {};
  const auto pause = short_pause(load);
  const auto unfinished = load.waiting + static_cast<std::uint32_t>(load.running.size());
  if (pause > kShortBatchingDelay && unfinished > 0 && *load.per_task <= pause) {
    const auto left = unfinished * *load.per_task / load.threads;
    if (left > kLongestPause * load.round_trip) return pause;
    return std::max(pause, std::chrono::ceil<std::chrono::milliseconds>(left));
  }
  if (load.waiting == 0 || load.finished >= load.slots / kManyDivisor) return {};
  const auto delay = delay_for_queue(load, *load.per_task);
  return *load.per_task <= kShortTask ? std::max(delay, kShortBatchingDelay) : delay;
}

std::chrono::milliseconds lease_request_delay(const Load& load, std::uint32_t wanted) {
  const bool all_are_free = load.sent + load.held + wanted <= load.slots;
  return all_are_free ? std::chrono::milliseconds(0) : short_pause(load);
}

}  // namespace vcp::node
