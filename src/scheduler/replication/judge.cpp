// SPDX-License-Identifier: Apache-2.0
// Late results: results from replicas whose leases expired before a quorum agreed without them. A
// late result never changes its task, but it counts for or against its node. The expected results
// are kept in memory only, for as long as such a run can take.
#include <algorithm>

#include "comparison.hpp"
#include "state.hpp"

namespace vcp::scheduler {
namespace {

/// The most runs tracked at a time. Late results of any further runs are ignored.
constexpr std::size_t kMaxLateRuns = 100'000;

}  // namespace

/// Remembers the agreed result, so that late results from lost leases can be compared with it.
void Scheduler::State::expect_late(const Task& task, const NodeResult& winner) {
  if (task.spec->requirements.min_nodes > 1) return;  // Attempts do not record their rank.
  const auto model = std::make_shared<const NodeResult>(winner);
  const Duration time_limit = std::chrono::seconds(task.spec->requirements.max_execution_time_sec);
  const Time until = now + time_limit + settings.lease_ttl;
  for (const Attempt& lost : task.failures) {
    const bool has_result = std::ranges::any_of(
        task.node_results,
        [&](const NodeResult& node_result) { return node_result.lease.node == lost.node; });
    if (lost.outcome != RunStatus::node_lost || has_result) continue;
    if (late_runs.size() >= kMaxLateRuns) return;
    LateRunKey key{task.id, lost.node};
    late_runs.insert_or_assign(key, LateRun{.epoch = lost.epoch,
                                            .winner = model,
                                            .gas_limit = task.spec->limits.gas,
                                            .until = until});
    late_run_ends.set(until, std::move(key));
  }
}

void Scheduler::note_late(Time now, const Report& report) {
  State& state = *state_;
  state.set_time(now);
  const auto run = state.late_runs.find({report.task, report.node});
  if (run == state.late_runs.end() || run->second.epoch != report.epoch ||
      !is_deterministic(report.outcome)) {
    return;
  }
  NodeResult late{.lease = {.node = report.node, .epoch = report.epoch, .granted_at = {}},
                  .outcome = report.outcome,
                  .detail = {},
                  .result = std::make_shared<const TaskResult>(report.result)};
  const NodeResult& winner = *run->second.winner;
  if (same(late, winner)) {
    state.accept(late, true);
  } else {
    state.reject(late, !engines_may_differ(late, winner, run->second.gas_limit));
  }
  state.late_run_ends.drop(run->second.until, run->first);
  state.late_runs.erase(run);
}

}  // namespace vcp::scheduler
