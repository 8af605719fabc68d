// SPDX-License-Identifier: Apache-2.0
#include "setbacks.hpp"

#include <algorithm>
#include <set>

#include "records/tasks.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/claims.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler::setbacks {
namespace {

/// A slow replica takes this many times as long as the fastest, and this much more.
constexpr std::uint64_t kSlowFactor = 4;
constexpr std::uint64_t kSlowMarginMs = 500;

/// Returns whether a node failed for a reason that lies neither in the program nor in its state.
bool is_fault_of_machine(const Attempt& attempt) {
  return attempt.outcome == RunStatus::node_error &&
         !has_cause(attempt.outcome, attempt.detail, FailureCause::native_stack_full) &&
         !has_cause(attempt.outcome, attempt.detail, FailureCause::unusable_state);
}

}  // namespace

Charge charge_for(const Task& task, const Lease& lease, const Attempt& attempt,
                  const Circumstances& circumstances, const Settings& settings) {
  const bool is_lost = attempt.outcome == RunStatus::node_lost;
  if (is_lost && circumstances.is_transient && circumstances.has_started)
    return Charge::transient_loss;
  if (lease.copy || is_fetching_state(task)) return Charge::nothing;
  if (circumstances.shares_outage) return Charge::same_outage;
  const bool is_excused =
      is_lost && (circumstances.was_cut_short || lease.holder || !circumstances.has_started);
  if (is_excused && task.excused_losses < kMaxExcusedLosses) return Charge::preemption;
  if (is_fault_of_machine(attempt) && may_wait_for_fit_node(task, circumstances.now, settings)) {
    return Charge::unfit_node;
  }
  return Charge::retry;
}

bool is_error_of_node(const Task& task, const Attempt& attempt) {
  // The state that the node got may have been forged.
  if (attempt.outcome == RunStatus::node_error && verified_state_file(task)) return false;
  // A full stack may be the program's fault, so it counts only if the task completes.
  return !is_deterministic(attempt.outcome) &&
         !has_cause(attempt.outcome, attempt.detail, FailureCause::native_stack_full);
}

bool retries_exhausted(const Task& task, const Settings& settings,
                       const std::function<bool()>& has_other_nodes) {
  const std::optional<std::uint32_t> max_retries = replication_of(task).max_retries;
  if (!max_retries) return false;
  std::set<NodeId> failed_on;
  std::set<NodeId> lost_on;
  for (const Attempt& attempt : task.failures) {
    failed_on.insert(attempt.node);
    if (attempt.outcome == RunStatus::node_lost) lost_on.insert(attempt.node);
  }
  if (lost_on.size() >= settings.poison_nodes) return true;
  if (task.failures.size() <= *max_retries) return false;
  // A single node must not be able to fail a verified task while other nodes could still try it.
  // That holds even without retries, if the task would otherwise end on the node's mere word.
  const bool was_checked = std::ranges::any_of(task.node_results, [&task](const NodeResult& each) {
    return each.lease.epoch == task.failures.back().epoch;
  });
  const std::uint32_t spared_nodes = was_checked ? *max_retries : std::max(*max_retries, 1U);
  return !is_past_retries(task) || failed_on.size() > spared_nodes || !has_other_nodes();
}

bool placements_exhausted(const Task& task, const Settings& settings) {
  return recent_leases(task) - task.copies->started >=
         settings.max_placements * replication_of(task).runs;
}

bool may_wait_for_fit_node(const Task& task, Time now, const Settings& settings) {
  // A task that has its quorum can go on without a further node.
  return verified_state_file(task) && !has_its_quorum(task) &&
         now < end_of_wait_for_fit_node(task, settings).value_or(Time::max());
}

std::optional<Time> end_of_wait_for_fit_node(const Task& task, const Settings& settings) {
  if (!task.stretches || !task.stretches->unfit_since) return std::nullopt;
  return *task.stretches->unfit_since + settings.fit_node_wait;
}

std::uint64_t counted_ms(ReplicaTime least, std::uint64_t slowest_ms, std::uint64_t usual_ms) {
  // The fastest replica may understate its time. The slowest is believed instead only as far as
  // the shortest lease or the gas bears it out, because it can raise neither.
  const std::uint64_t credible = std::min(slowest_ms, std::max(least.leased_ms, usual_ms));
  return std::max(least.claimed_ms, credible / kMaxTimeDiscount);
}

bool is_slow(ReplicaTime replica, ReplicaTime least) {
  // The leases must confirm it, or a node could make others look slow by understating its time.
  return replica.claimed_ms > (kSlowFactor * least.claimed_ms) + kSlowMarginMs &&
         replica.leased_ms > 2 * least.leased_ms;
}

}  // namespace vcp::scheduler::setbacks
