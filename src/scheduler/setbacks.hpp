// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>

#include "vcp/scheduler/reports.hpp"
#include "vcp/scheduler/settings.hpp"

/// Decides what counts against a task, and what is only trouble with machines. These functions
/// change nothing. Every excuse has a bound, so that a task still ends if it kills its nodes or if
/// none can run it. docs/internals/placement.md explains why a node gains nothing by claiming one.
namespace vcp::scheduler::setbacks {

// --- Leases without a result

/// The ways in which a task can pay for a lease that has ended without a result.
enum class Charge : std::uint8_t {
  retry,           ///< It counts as a failed attempt.
  nothing,         ///< The task did not depend on this run.
  same_outage,     ///< The task has paid for another lease that was lost together with it.
  transient_loss,  ///< It counts towards kMaxTransientLosses.
  preemption,      ///< It counts towards kMaxExcusedLosses.
  unfit_node,      ///< It begins or continues the task's wait for a fit node.
};

/// The facts about the end of a lease, apart from its outcome.
struct Circumstances {
  Time now = {};               ///< On the wall clock.
  bool is_transient = false;   ///< The node may vanish at any moment.
  bool was_cut_short = false;  ///< The node has reached the end that it had declared.
  bool shares_outage = false;  ///< See LiveLease::shares_outage.
  bool has_started = true;     ///< See LiveLease::has_started.
};

[[nodiscard]] Charge charge_for(const Task& task, const Lease& lease, const Attempt& attempt,
                                const Circumstances& circumstances, const Settings& settings);

/// Returns whether an attempt counts as an error of its node.
[[nodiscard]] bool is_error_of_node(const Task& task, const Attempt& attempt);

/// Returns whether a new lease replaces a lost one on a node that has fallen silent too. The polls
/// that nodes opened before an outage stay open for a while.
[[nodiscard]] inline bool is_granted_in_outage(const Task& task, Duration silence,
                                               const Settings& settings) {
  constexpr Duration kUsualStall{3'000};  // A busy machine can be silent for this long.
  return !task.failures.empty() && task.failures.back().outcome == RunStatus::node_lost &&
         silence > std::max(settings.heartbeat_interval * 3 / 2, kUsualStall);
}

[[nodiscard]] bool retries_exhausted(const Task& task, const Settings& settings,
                                     const std::function<bool()>& has_other_nodes);
[[nodiscard]] bool placements_exhausted(const Task& task, const Settings& settings);

// --- The wait for a fit node

/// A node is passed over for a while once it has failed this often to continue from one state.
inline constexpr std::uint32_t kMaxErrorsPerNode = 3;

/// Returns whether the task has saved work, and has not used up its wait for a fit node.
[[nodiscard]] bool may_wait_for_fit_node(const Task& task, Time now, const Settings& settings);

/// Returns when that wait ends on the wall clock, or nullopt if it has not begun.
[[nodiscard]] std::optional<Time> end_of_wait_for_fit_node(const Task& task,
                                                           const Settings& settings);

// --- Results that wait for storage

/// The time that a node gets to offer a result again.
inline constexpr Duration kTimeToOfferAgain = std::chrono::minutes(5);

/// Returns how much longer a lease may last than its node could make it by claiming to prepare it.
/// Any node can keep the storage busy, so only a failure of the storage earns more time.
[[nodiscard]] constexpr Duration extra_time_for(StorageDelay delay) {
  return delay == StorageDelay::failed ? Duration(std::chrono::hours(24)) : Duration::zero();
}

// --- Slow replicas

/// A node that understates its time extends the task's limit by about this factor at most.
inline constexpr std::uint64_t kMaxTimeDiscount = 8;

/// How long a replica took for some intervals.
struct ReplicaTime {
  std::uint64_t claimed_ms = 0;
  std::uint64_t leased_ms = 0;  ///< As measured by the coordinator, with downloads and waits.
};

/// Returns the time that counts against the task's limit. `least` has the least of each time over
/// all replicas, and `usual_ms` is what a usual machine needs for the same gas.
[[nodiscard]] std::uint64_t counted_ms(ReplicaTime least, std::uint64_t slowest_ms,
                                       std::uint64_t usual_ms);

/// Returns whether a replica holds up the others.
[[nodiscard]] bool is_slow(ReplicaTime replica, ReplicaTime least);

// --- Damaged states

/// How often a task repeats work because the coordinator's copy of a state is damaged or missing.
inline constexpr std::uint32_t kMaxLostStates = 3;

}  // namespace vcp::scheduler::setbacks
