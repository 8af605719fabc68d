// SPDX-License-Identifier: Apache-2.0
#include "progress.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "logs.hpp"
#include "setbacks.hpp"
#include "vcp/base/check.hpp"
#include "verification/rules/claims.hpp"

namespace vcp::scheduler {
namespace {

constexpr std::uint64_t kStretchMs = 10ULL * 60 * 1'000;

/// The speed that the first stretch is sized for.
constexpr std::uint64_t kUsualGasPerMs = 4'000'000;

/// A stretch is at most this many times as long as the one before.
constexpr std::uint64_t kMaxStretchGrowth = 2;

/// Ends even a task whose nodes all claim to take no time.
constexpr std::uint64_t kMaxLeasedMs = setbacks::kMaxTimeDiscount * kMaxRunSeconds * 1'000;

/// The most slow nodes that a task remembers.
constexpr std::size_t kMaxSlowNodes = 16;

setbacks::ReplicaTime replica_time(const NodeResult& claim, std::size_t intervals) {
  const std::size_t all = intervals_of(claim);
  const auto leased =
      static_cast<std::uint64_t>((claim.reported_at - claim.lease.granted_at).count());
  return {.claimed_ms = time_for(claim, intervals),
          .leased_ms = leased * std::min(intervals, all) / all};
}

/// Returns how long a usual machine takes for the first `intervals` of a claim.
std::uint64_t usual_time_for(const NodeResult& claim, std::size_t intervals,
                             std::uint64_t from_gas) {
  const std::size_t passed = std::min(intervals, checkpoints_of(claim).size());
  return passed == 0 ? 0 : (checkpoints_of(claim)[passed - 1].gas - from_gas) / kUsualGasPerMs;
}

void note_pace(std::vector<NodeId>& slow_nodes, const NodeId& node, bool is_slow) {
  std::erase(slow_nodes, node);
  if (is_slow) slow_nodes.push_back(node);
  if (slow_nodes.size() > kMaxSlowNodes) slow_nodes.erase(slow_nodes.begin());
}

}  // namespace

Stretches first_stretch(const TaskSpec& spec) {
  Stretches stretches{.interval_ms = spec.checkpoint_interval() / kUsualGasPerMs};
  stretches.until_gas = end_of_next_stretch(spec, stretches);
  return stretches;
}

std::uint64_t end_of_next_stretch(const TaskSpec& spec, const Stretches& stretches) {
  const std::uint64_t interval = spec.checkpoint_interval();
  const std::uint64_t gas = stretches.verified.gas();
  const auto after_intervals = [&](std::uint64_t count) {
    return ((gas / interval) + std::clamp<std::uint64_t>(count, 1, kMaxStretchIntervals)) *
           interval;
  };
  if (!spec.checkpoint_gas) {
    return after_intervals(kStretchMs / std::max<std::uint64_t>(stretches.interval_ms, 1));
  }
  const std::uint64_t fixed = *spec.checkpoint_gas / interval * interval;
  return std::min(next_multiple(gas, fixed), after_intervals(kMaxStretchIntervals));
}

std::uint64_t time_for(const NodeResult& claim, std::size_t intervals) {
  const std::size_t all = intervals_of(claim);
  VCP_CHECK(all > 0);
  return claim.result->execution_time_ms * std::min(intervals, all) / all;
}

void note_time(Stretches& stretches, std::span<const NodeResult> claims, std::size_t intervals) {
  VCP_CHECK(intervals > 0);
  if (claims.empty()) return;
  setbacks::ReplicaTime least{.claimed_ms = UINT64_MAX, .leased_ms = UINT64_MAX};
  std::uint64_t slowest = 0;
  Duration leased{1};
  for (const NodeResult& claim : claims) {
    const setbacks::ReplicaTime time = replica_time(claim, intervals);
    least.claimed_ms = std::min(least.claimed_ms, time.claimed_ms);
    least.leased_ms = std::min(least.leased_ms, time.leased_ms);
    slowest = std::max(slowest, time.claimed_ms);
    if (intervals_of(claim) > intervals) continue;
    leased = std::max(leased, claim.reported_at - claim.lease.granted_at);
  }
  for (const NodeResult& claim : claims) {
    note_pace(stretches.slow_nodes, claim.lease.node,
              setbacks::is_slow(replica_time(claim, intervals), least));
  }
  const std::uint64_t usual = usual_time_for(claims.front(), intervals, stretches.verified.gas());
  stretches.verified.time_used_ms += setbacks::counted_ms(least, slowest, usual);
  stretches.verified.leased_ms += static_cast<std::uint64_t>(leased.count());
  // The slowest replica decides. No node can then make a stretch longer than the others can run,
  // and one that wants to make it shorter has to be that slow.
  stretches.interval_ms = std::max(slowest / intervals, stretches.interval_ms / kMaxStretchGrowth);
}

bool is_out_of_time(const Task& task) {
  const VerifiedPart& verified = task.stretches->verified;
  return verified.time_used_ms >= task.spec->requirements.max_execution_time_sec * 1'000ULL ||
         verified.leased_ms >= kMaxLeasedMs;
}

void close_stretches(Task& task) {
  Stretches stretches = *task.stretches;
  VerifiedPart& verified = stretches.verified;
  if (verified.state) verified.state->file.content.reset();
  stretches.seats.clear();
  stretches.rerun.reset();
  stretches.rollback_point.reset();
  for (NodeResult& node_result : task.node_results) {
    if (!node_result.result->claim) continue;
    auto result = std::make_shared<TaskResult>(*node_result.result);
    result->claim.reset();
    node_result.result = std::move(result);
  }
  if (verified.state && task.result() == nullptr) {
    TaskResult run;
    run.output_sha256 = sha256("");
    if (task.aborted_run) run = *task.aborted_run;
    prepend_log(run, std::exchange(verified.log, {}));
    run.gas_used = std::max(run.gas_used, verified.gas());
    run.execution_time_ms += verified.time_used_ms;
    task.aborted_run = std::make_shared<const TaskResult>(std::move(run));
  }
  task.stretches = std::move(stretches);
}

}  // namespace vcp::scheduler
