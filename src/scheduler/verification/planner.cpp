// SPDX-License-Identifier: Apache-2.0
#include "planner.hpp"

#include <algorithm>

#include "rules/quorum.hpp"
#include "rules/trust.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::scheduler {
namespace {

/// A node computes the state before a sampled interval again, which is half a stretch on average.
constexpr double kSamplingCost = 0.5;

/// No plan uses more nodes than this.
constexpr std::uint32_t kMaxPlannedNodes = 11;

}  // namespace

void Planner::plan(Task& task, const Node& node) const {
  const Replication policy = replication_of(task);
  if (!policy.max_wrong) return;
  if (task.stretches) {
    if (!task.plan) task.plan = plan_for_stretches(task, track_record(node));
    return;
  }
  if (!task.coordinator_runs->empty()) return;  // All further results are compared with those runs.
  if (starts_from_scratch(task)) task.plan.reset();
  if (task.plan && !policy.is_gang()) return;
  // The ranks of a gang run at the same time, so a gang has no other nodes to form a quorum with.
  // It is always planned as a recheck, at the rate that its least trusted node requires.
  const std::uint64_t all = nodes_.counts().all_nodes();
  NodePool others;
  if (!policy.is_gang() && all > 1) {
    others.nodes = all - 1;
    others.error_rate = mean_error_rate();
  }
  // Each segment of a run is another opportunity for a wrong result.
  const std::uint32_t segments = task.spec->segments.value_or(1);
  const PlanTerms terms{.recheck_cost = settings_.recheck_cost,
                        .coalition = settings_.coalition,
                        .trusted_after = segments > 1 ? UINT32_MAX : settings_.trusted_after};
  Plan made = choose_plan(track_record(node), others, terms, *policy.max_wrong / segments).value();
  made.verification.distinct_owners = policy.distinct_owners;
  if (!task.plan || made.verification.probability > task.plan->verification.probability) {
    task.plan = made;
  }
}

double Planner::mean_error_rate() const {
  const std::uint64_t all = std::max<std::uint64_t>(nodes_.counts().all_nodes(), 1);
  return static_cast<double>(nodes_.counts().error_nanos) * 1e-9 / static_cast<double>(all);
}

/// Returns the plan for the task's next team. Nobody knows how many teams there will be, so the
/// first n together may use n / (n + 1) of `max_wrong`.
Plan Planner::plan_for_stretches(const Task& task, const TrackRecord& record) const {
  const auto can_join = [&task](const Node& node) {
    const auto is_convicted = [&node](const NodeResult& each) {
      return !each.is_viable() && each.lease.node == node.id();
    };
    return !node.offline && !node.draining && std::ranges::none_of(task.node_results, is_convicted);
  };
  // A task must not be stranded halfway by a plan for which it has too few nodes.
  std::uint32_t nodes = 1;
  while (nodes < kMaxPlannedNodes && nodes_.has_eligible(*task.spec, nodes + 1, can_join)) ++nodes;
  const Verification& asked = task.spec->verification;
  const double teams = task.stretches->planned_teams + 1.0;
  const double left = (asked.max_wrong * teams / (teams + 1)) - task.stretches->wrong;
  const PlanTerms terms{.recheck_cost = settings_.recheck_cost,
                        .coalition = settings_.coalition,
                        .trusted_after = UINT32_MAX,
                        .sampling_cost = kSamplingCost,
                        .team = teams};
  const NodePool others{.nodes = nodes - 1, .error_rate = mean_error_rate()};
  Plan made = choose_plan(record, others, terms, std::max(left, 0.0)).value();
  made.verification.distinct_owners = asked.distinct_owners;
  // A referee costs one interval, whereas a tied vote would lose all the verified work.
  if (made.verification.mode == VerificationMode::quorum) made.verification.referee = true;
  return made;
}

bool Planner::plan_for_team(Task& task) const {
  std::optional<TrackRecord> worst;
  for (const NodeResult& claim : task.node_results) {
    if (!claim.is_viable()) continue;
    const NodePtr node = nodes_.holder_of(claim.lease);
    const TrackRecord record = node ? track_record(*node) : TrackRecord();
    if (!worst || error_rate(record) > error_rate(*worst)) worst = record;
  }
  const Plan made = plan_for_stretches(task, worst.value_or(TrackRecord()));
  const bool has_changed = made.verification != task.plan->verification;
  task.plan = made;
  return has_changed;
}

bool Planner::trusts(const Task& task, const Node& node) {
  if (!replication_of(task).adaptive || !task.leases.empty() || !task.node_results.empty()) {
    return false;
  }
  if (node.is_on_probation()) return false;
  const double checked = spot_check_probability(node.valid_in_a_row, settings_.trusted_after);
  if (random_.uniform() >= checked) return true;
  if (checked < 1) ++spot_checks_;
  return false;
}

void Planner::mark_probation(Task& task) const {
  if (!replication_of(task).is_verified()) return;
  for (NodeResult& result : task.node_results) {
    if (!is_undecided(result) || !result.lease.screened) continue;
    const NodePtr node = nodes_.holder_of(result.lease);
    if (node != nullptr && node->is_on_probation()) result.on_probation = true;
  }
}

bool Planner::needs_coordinator_run(const Task& task) {
  const Replication policy = replication_of(task);
  const bool may_rerun = policy.has_referee() || policy.check == Replication::Check::recheck;
  // Copies that win have displaced a run that could have exposed them.
  if (may_rerun && task.copies->started > 0 && (task.copies->won || !all_results_equal(task))) {
    return true;
  }
  const auto any_open = [&task](auto has) {
    return std::ranges::any_of(task.node_results, [&](const NodeResult& node_result) {
      return is_undecided(node_result) && has(node_result);
    });
  };
  if (task.spec->repetition->checks_probation && may_rerun) {
    // A node that has served its probation may still have the fault that this task is to undo. And
    // if votes could change a repaired result, a lie would win a cheat's partners a new draw.
    const Repair* const old = task.spec->repair();
    const auto needs_check = [&](const NodeResult& each) {
      const NodePtr node = nodes_.holder_of(each.lease);
      return node == nullptr || node->offences() > 0 ||
             (old != nullptr && std::ranges::count(old->answers, digest_of(each)) == 0);
    };
    if (any_open(needs_check)) return true;
  }
  const auto may_be_faked = [](const NodeResult& each) {
    return depends_on_engine(each.outcome, each.rules);
  };
  const bool all_viable = std::ranges::all_of(task.node_results, &NodeResult::is_viable);
  switch (policy.check) {
    case Replication::Check::referee:
      return !is_unanimous(task) || differs_in_gas(task) || rests_on_probation(task) ||
             any_open(
                 [&](const NodeResult& each) { return each.lease.screened && may_be_faked(each); });
    case Replication::Check::proof:  // A failure cannot be proved.
      return any_open([](const NodeResult& each) { return each.outcome != RunStatus::ok; });
    case Replication::Check::recheck:
      // Always recheck after a rejection: another node could return the same wrong result. Also
      // recheck engine-dependent outcomes, which spot checks cannot deter as they carry no penalty.
      return !all_viable || (task.plan && has_suspect_node(task)) ||
             (policy.recheck_probability > 0 &&
              (any_open(may_be_faked) || rests_on_probation(task))) ||
             random_.uniform() < policy.recheck_probability;
    default:
      return false;
  }
}

/// The claim is divided into as many blocks as the probability fits into 1, and at most one block
/// is run. A node that skips most of its work is then caught in nearly every stretch.
std::pair<std::size_t, std::size_t> Planner::sample_for_recheck(const Task& task,
                                                                std::size_t intervals) {
  const double probability = replication_of(task).recheck_probability;
  // After a rejection, another node could make the same false claim.
  if (std::ranges::count(task.failures, RunStatus::refuted, &Attempt::outcome) > 0 ||
      (probability > 0 && rests_on_probation(task))) {
    return {0, intervals};
  }
  // A second chance stays fully checked, even if other tasks end the node's probation.
  if (std::ranges::count(second_chances(task), best_result(task).lease.node) > 0) {
    return {0, intervals};
  }
  if (probability <= 0) return {0, 0};
  const auto blocks =
      static_cast<std::size_t>(std::min(1 / probability, static_cast<double>(intervals)));
  const double drawn = random_.uniform() / probability;
  if (drawn >= static_cast<double>(blocks)) return {0, 0};
  const auto block = static_cast<std::size_t>(drawn);
  return {block * intervals / blocks, (block + 1) * intervals / blocks};
}

/// Returns whether any result comes from a node that was contradicted and has not been confirmed
/// since. The task's `automatic` plan may be older than that.
bool Planner::has_suspect_node(const Task& task) const {
  return std::ranges::any_of(task.node_results, [this](const NodeResult& node_result) {
    const NodePtr node = nodes_.holder_of(node_result.lease);
    if (node == nullptr) return false;
    // A stand-in has no record of its own, and leaving must not clear a node that was caught.
    const bool has_left = node.get() != nodes_.find_record(node->id());
    return (has_left ? node->offences() : node->contradicted()) > 0 && node->valid_in_a_row == 0;
  });
}

}  // namespace vcp::scheduler
