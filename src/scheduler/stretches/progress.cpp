// SPDX-License-Identifier: Apache-2.0
#include "progress.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "logs.hpp"
#include "vcp/base/check.hpp"
#include "verification/rules/claims.hpp"

namespace vcp::scheduler {
namespace {

constexpr std::uint64_t kStretchMs = 10ULL * 60 * 1'000;

/// The speed that the first stretch is sized for.
constexpr std::uint64_t kUsualGasPerMs = 4'000'000;

/// A stretch is at most this many times as long as the one before.
constexpr std::uint64_t kMaxStretchGrowth = 2;

/// The fastest replica's time counts, so that a slow one cannot use up the task's limit. But a
/// node that understates its time extends the limit by no more than this factor.
constexpr std::uint64_t kMaxTimeDiscount = 8;

/// Ends even a task whose nodes all claim to take no time.
constexpr std::uint64_t kMaxLeasedMs = kMaxTimeDiscount * kMaxRunSeconds * 1'000;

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
  std::uint64_t fastest = UINT64_MAX;
  std::uint64_t slowest = 0;
  Duration leased{1};
  for (const NodeResult& claim : claims) {
    fastest = std::min(fastest, time_for(claim, intervals));
    slowest = std::max(slowest, time_for(claim, intervals));
    if (intervals_of(claim) > intervals) continue;
    leased = std::max(leased, claim.reported_at - claim.lease.granted_at);
  }
  stretches.verified.time_used_ms += std::max(fastest, slowest / kMaxTimeDiscount);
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
