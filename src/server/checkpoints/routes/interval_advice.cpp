// SPDX-License-Identifier: Apache-2.0
#include "interval_advice.hpp"

#include <algorithm>
#include <chrono>

#include "vcp/scheduler/constraints.hpp"

namespace vcp::rest {

namespace {

/// The speed that the advice counts on at most. Most nodes are several times faster.
constexpr std::uint64_t kCautiousGasPerMs = 1'000'000;

/// A node should reach several checkpoints, since it loses the work after its last one.
constexpr std::uint64_t kCheckpointsPerLifetime = 4;

/// If nodes declare no end, each replica must have lost this many before that counts as a pattern.
constexpr std::uint64_t kTellingLosses = 2;

/// Returns whether the lease has ended with its node, and not for a reason such as a full quota.
bool has_ended_with_node(const model::EndedLease& ended, const std::vector<model::NodePtr>& nodes) {
  if (ended.outcome != RunStatus::node_lost && ended.outcome != RunStatus::handed_back)
    return false;
  return std::ranges::none_of(nodes, [&ended](const model::NodePtr& node) {
    return node->id() == ended.lease.node && !node->offline;
  });
}

/// Returns how long the longest lease since the last checkpoint has lasted, if the task keeps
/// losing its nodes.
std::optional<Duration> observed_lifetime(const model::Task& task,
                                          const std::vector<model::NodePtr>& nodes) {
  if (!task.history) return std::nullopt;
  const bool was_cut_short = task.time_need->seconds > 0;
  std::uint64_t losses = 0;
  std::optional<Duration> longest;
  for (const model::EndedLease& ended : task.history->leases) {
    if (ended.lease.granted_at < task.stretches->verified.at || !has_ended_with_node(ended, nodes))
      continue;
    if (ended.lease.holder) ++losses;
    longest = std::max(longest.value_or(std::chrono::seconds(1)),
                       ended.ended_at - ended.lease.granted_at);
  }
  const std::uint64_t replicas = std::max<std::uint64_t>(model::replication_of(task).replicas, 1);
  if (!was_cut_short && losses < kTellingLosses * replicas) return std::nullopt;
  return longest;
}

/// Returns the longest lifetime of the task's nodes, if that is too short for one interval.
std::optional<Duration> insufficient_lifetime(const model::Task& task,
                                              const std::vector<model::NodePtr>& nodes) {
  const model::TaskSpec& spec = *task.spec;
  std::uint32_t longest_sec = 0;
  bool all_declare = true;
  for (const model::NodePtr& node : nodes) {
    if (node->offline || node->draining || !scheduler::has_memory(*node, spec) ||
        !scheduler::meets(*node, spec.requirements.constraints)) {
      continue;
    }
    const std::optional<std::uint32_t>& life_sec = node->registration.life_sec;
    if (!life_sec && !node->registration.ephemeral) return std::nullopt;
    all_declare = all_declare && life_sec.has_value();
    longest_sec = std::max(longest_sec, life_sec.value_or(0));
  }
  // Between batch jobs there may be no node to look at.
  if (!all_declare || longest_sec == 0) return observed_lifetime(task, nodes);
  const std::uint64_t expected_sec = std::min<std::uint64_t>(
      task.stretches->interval_ms / 1'000, spec.requirements.max_execution_time_sec);
  if (expected_sec <= longest_sec && task.time_need->seconds <= longest_sec) return std::nullopt;
  return std::chrono::seconds(longest_sec);
}

/// Rounds down to one significant digit, so that the advice does not change with each node.
std::uint64_t to_one_digit(std::uint64_t number) {
  std::uint64_t unit = 1;
  while (number / unit >= 10) unit *= 10;
  return number / unit * unit;
}

}  // namespace

std::optional<std::uint64_t> advised_checkpoint_gas(const model::Task& task,
                                                    const std::vector<model::NodePtr>& nodes) {
  if (!task.stretches || is_final(task.status)) return std::nullopt;
  const std::optional<Duration> lifetime = insufficient_lifetime(task, nodes);
  if (!lifetime) return std::nullopt;
  const std::uint64_t interval = task.spec->checkpoint_interval();
  const std::uint64_t interval_ms = task.stretches->interval_ms;
  // The next node may be slower than those that were measured.
  const std::uint64_t gas_per_ms =
      interval_ms == 0 ? kCautiousGasPerMs : std::min(interval / interval_ms, kCautiousGasPerMs);
  const std::uint64_t gas =
      gas_per_ms * static_cast<std::uint64_t>(lifetime->count()) / kCheckpointsPerLifetime;
  if (gas == 0 || gas >= interval) return std::nullopt;  // The interval is not what holds it up.
  return to_one_digit(gas);
}

}  // namespace vcp::rest
