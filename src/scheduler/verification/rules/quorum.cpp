// SPDX-License-Identifier: Apache-2.0
#include "quorum.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "claims.hpp"
#include "comparison.hpp"
#include "vcp/base/check.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "vcp/scheduler/reports.hpp"

namespace vcp::scheduler {
namespace {

constexpr double kMinSpotCheck = 0.05;

std::uint32_t live_runs(const Task& task, std::uint32_t rank) {
  const auto counts = [rank](const Lease& lease) { return lease.rank == rank && !lease.spare; };
  return static_cast<std::uint32_t>(std::ranges::count_if(task.leases, counts));
}

bool counts_for(const NodeResult& node_result, std::uint32_t rank) {
  return node_result.lease.rank == rank && !node_result.lease.spare && node_result.is_viable();
}

/// Returns whether any two of the viable results that match `model` conflict in their gas.
bool is_gas_contested(const Task& task, const NodeResult& model) {
  const auto matches = [&model](const NodeResult& each) {
    return counts_for(each, model.lease.rank) && same(each, model);
  };
  return std::ranges::any_of(task.node_results, [&](const NodeResult& a) {
    const auto conflicts = [&](const NodeResult& b) { return matches(b) && gas_conflicts(a, b); };
    return matches(a) && std::ranges::any_of(task.node_results, conflicts);
  });
}

Tally first_result(const Task& task, std::uint32_t rank) {
  Tally result;
  for (const NodeResult& node_result : task.node_results) {
    if (counts_for(node_result, rank)) result.winner = &node_result;
  }
  result.wanted = result.winner || live_runs(task, rank) > 0 ? 0 : 1;
  return result;
}

/// A result of a rank, and how many nodes returned it.
struct Plurality {
  const NodeResult* node_result = nullptr;
  std::uint32_t votes = 0;
  std::uint32_t full_votes = 0;  ///< The votes of nodes that are not on probation.
};

Plurality count_votes(const Task& task, const NodeResult& candidate) {
  Plurality counted{.node_result = &candidate};
  for (const NodeResult& voter : task.node_results) {
    if (!votes_for(task, voter, candidate)) continue;
    ++counted.votes;
    if (!voter.on_probation) ++counted.full_votes;
  }
  return counted;
}

Plurality plurality(const Task& task, std::uint32_t rank) {
  Plurality best;
  for (const NodeResult& node_result : task.node_results) {
    if (!counts_for(node_result, rank)) continue;
    const Plurality each = count_votes(task, node_result);
    if (std::pair(each.full_votes, each.votes) > std::pair(best.full_votes, best.votes)) {
      best = each;
    }
  }
  return best;
}

/// Returns whether the only run so far in an adaptive quorum is by a trusted node. Engine-dependent
/// outcomes are never taken on trust, because faking them is not penalized.
bool lone_trusted_run(const Task& task, std::uint32_t rank, std::size_t result_count,
                      std::uint32_t live) {
  const auto trusted = [rank](const Lease& lease) { return lease.rank == rank && lease.trusted; };
  if (result_count + live != 1) return false;
  if (live == 1) return std::ranges::any_of(task.leases, trusted);
  if (!all_results_equal(task)) return false;  // A copy contradicts it.
  return std::ranges::any_of(task.node_results, [&](const NodeResult& node_result) {
    return trusted(node_result.lease) && !depends_on_engine(node_result.outcome, node_result.rules);
  });
}

/// Tallies pooled results. Every result counts, whatever it contains; failed runs have no result.
Tally pool(const Task& task, std::size_t replicas) {
  const std::size_t result_count = task.node_results.size();
  Tally result;
  if (result_count >= replicas) result.winner = &task.node_results.back();
  const std::size_t expected = result_count + task.leases.size();
  result.wanted = static_cast<std::uint32_t>(replicas - std::min(replicas, expected));
  return result;
}

/// Tallies a quorum that agrees on `agreed`, except perhaps in gas. Rules are self-declared, so a
/// count from other rules must not win unopposed while replicas remain that could outvote it.
Tally vote_on_gas(const Task& task, const Replication& policy, const NodeResult& agreed,
                  std::uint32_t live, std::uint32_t room) {
  std::map<std::uint64_t, std::uint32_t> votes_by_gas;
  std::uint32_t most = 0;
  for (const NodeResult& each : task.node_results) {
    if (votes_for(task, each, agreed)) most = std::max(most, ++votes_by_gas[each.result->gas_used]);
  }
  if (most >= policy.replicas || most + live + room < policy.replicas) return {.winner = &agreed};
  return {.wanted = policy.replicas - std::min(policy.replicas, most + live), .fallback = &agreed};
}

/// Tallies the claims on a stretch that has a referee. Even claims that differ must make a quorum,
/// because the referee continues from what they agree on. It replaces a convicted node only if no
/// other node can.
Tally refereed_stretch(const Task& task, const Replication& policy, std::uint32_t claims,
                       std::uint32_t live, std::uint32_t room) {
  const auto votes = static_cast<std::uint32_t>(std::ranges::count_if(
      task.node_results,
      [](const NodeResult& each) { return each.is_viable() && !each.on_probation; }));
  const bool can_do_without = claims >= policy.replicas || claims < task.node_results.size();
  const NodeResult* const best = can_do_without ? plurality(task, 0).node_result : nullptr;
  if (best != nullptr && (votes >= policy.replicas || votes + live + room < policy.replicas)) {
    return {.winner = best};
  }
  return {.wanted = policy.replicas - std::min(policy.replicas, votes + live), .fallback = best};
}

Tally quorum(const Task& task, const Replication& policy, std::uint32_t rank) {
  const auto result_count = static_cast<std::uint32_t>(std::ranges::count_if(
      task.node_results, [&](const NodeResult& each) { return counts_for(each, rank); }));
  const std::uint32_t live = live_runs(task, rank);
  const std::uint32_t room =
      policy.max_replicas > result_count + live ? policy.max_replicas - result_count - live : 0;
  if (task.stretches && policy.has_referee()) {
    return refereed_stretch(task, policy, result_count, live, room);
  }
  const Plurality best = plurality(task, rank);
  Tally result;
  const bool accepted = best.node_result && best.node_result->judgement == Judgement::accepted;
  result.contested = policy.has_referee() && !accepted && best.votes < result_count;
  const std::uint32_t needed = policy.replicas + (task.checks.audit() == Audit::node ? 1 : 0);
  const bool agrees = !accepted && !result.contested && best.votes >= policy.replicas;
  if (agrees && best.full_votes < needed) {
    if (task.checks.is_referee_called() || best.full_votes + live + room < needed) {
      return {.winner = best.node_result};
    }
    return {.wanted = needed - std::min(needed, best.full_votes + live),
            .fallback = best.node_result};
  }
  if (best.node_result && !accepted && !policy.has_referee() && best.votes >= policy.replicas &&
      !task.stretches) {
    return vote_on_gas(task, policy, *best.node_result, live, room);
  }
  if (accepted || result.contested || best.votes >= policy.replicas) {
    result.winner = best.node_result;
    return result;
  }
  if (lone_trusted_run(task, rank, result_count, live)) {
    result.winner = best.node_result;
    return result;
  }
  if (result_count + live == 0 && policy.adaptive) {
    result.wanted = 1;  // Whether more runs are needed depends on the node that is chosen.
    return result;
  }
  const std::uint32_t expected = best.votes + live;
  if (expected >= policy.replicas) return result;
  result.cannot_agree = expected + room < policy.replicas;
  result.wanted = result.cannot_agree ? 0 : policy.replicas - expected;
  return result;
}

/// A quick test that rules out nearly all tasks.
bool may_seek_confirmation(const Task& task) {
  return task.checks.audit() == Audit::node ||
         std::ranges::any_of(task.node_results, &NodeResult::on_probation);
}

}  // namespace

Tally tally(const Task& task, std::uint32_t rank) {
  const Replication policy = replication_of(task);
  if (policy.pools()) return pool(task, policy.replicas);
  if (task.stretches && task.stretches->rerun) {
    return {.wanted = is_fetching_state(task) && task.leases.empty() ? 1U : 0U};
  }
  // Once the coordinator has run the rank itself, a single matching result is enough.
  const bool votes = policy.votes() && !task.coordinator_run(rank);
  return votes ? quorum(task, policy, rank) : first_result(task, rank);
}

const NodeResult& best_result(const Task& task) {
  const NodeResult* const best = plurality(task, 0).node_result;
  VCP_CHECK(best != nullptr);
  return *best;
}

bool votes_for(const Task& task, const NodeResult& voter, const NodeResult& candidate) {
  if (task.stretches) return voter.is_viable() && confirms(voter, candidate);
  if (!counts_for(voter, candidate.lease.rank) || !same(voter, candidate)) return false;
  return voter.result->gas_used == candidate.result->gas_used || !is_gas_contested(task, candidate);
}

std::optional<std::uint32_t> next_rank_to_run(const Task& task) {
  const std::uint32_t ranks = replication_of(task).ranks;
  for (std::uint32_t rank = 0; rank < ranks; ++rank) {
    if (tally(task, rank).wanted > 0) return rank;
  }
  return std::nullopt;
}

std::vector<std::uint32_t> ranks_to_run(const Task& task) {
  std::vector<std::uint32_t> ranks;
  for (const NodeResult& node_result : task.node_results) {
    const std::uint32_t rank = node_result.lease.rank;
    if (!task.checks.is_rerun_due() || !is_undecided(node_result) ||
        task.coordinator_run(rank) != nullptr)
      continue;
    if (std::ranges::find(ranks, rank) == ranks.end()) ranks.push_back(rank);
  }
  return ranks;
}

std::vector<std::uint32_t> contested_ranks(const Task& task) {
  std::vector<const NodeResult*> first(replication_of(task).ranks);
  std::set<std::uint32_t> ranks;
  for (const NodeResult& node_result : task.node_results) {
    if (!node_result.is_viable()) continue;
    const NodeResult*& model = first[node_result.lease.rank];
    if (model == nullptr) model = &node_result;
    if (!votes_for(task, node_result, *model)) ranks.insert(node_result.lease.rank);
  }
  return {ranks.begin(), ranks.end()};
}

bool is_unanimous(const Task& task) {
  return std::ranges::all_of(task.node_results, &NodeResult::is_viable) &&
         contested_ranks(task).empty();
}

bool all_results_equal(const Task& task) {
  return std::ranges::all_of(task.node_results, [&task](const NodeResult& each) {
    return each.is_viable() && identical(each, task.node_results.front());
  });
}

bool differs_in_gas(const Task& task) {
  std::map<std::uint32_t, std::uint64_t> gas_by_rank;
  return std::ranges::any_of(task.node_results, [&gas_by_rank](const NodeResult& each) {
    const std::uint64_t gas = each.result->gas_used;
    return gas_by_rank.try_emplace(each.lease.rank, gas).first->second != gas;
  });
}

bool has_its_quorum(const Task& task) {
  if (!may_seek_confirmation(task) && !differs_in_gas(task) && !task.stretches) return false;
  const std::uint32_t ranks = replication_of(task).ranks;
  bool is_open = false;
  for (std::uint32_t rank = 0; rank < ranks; ++rank) {
    const Tally current = tally(task, rank);
    if (!current.winner && !current.fallback) return false;
    is_open = is_open || current.fallback != nullptr;
  }
  return is_open;
}

bool seeks_confirmation(const Task& task) {
  return may_seek_confirmation(task) &&
         (task.checks.audit() == Audit::node || rests_on_probation(task)) && has_its_quorum(task);
}

bool rests_on_probation(const Task& task, std::optional<std::uint32_t> rank) {
  return std::ranges::any_of(task.node_results, [&](const NodeResult& each) {
    if (!each.on_probation || !is_undecided(each) || (rank && each.lease.rank != *rank))
      return false;
    const Replication policy = replication_of(task);
    return !policy.votes() || plurality(task, each.lease.rank).full_votes < policy.replicas;
  });
}

RerunPurpose purpose_of_rerun(const Task& task) {
  if (task.stretches && task.stretches->rerun) return task.stretches->rerun->purpose;
  if (!replication_of(task).has_referee()) return RerunPurpose::check;
  if (!is_unanimous(task) || rests_on_probation(task)) return RerunPurpose::dispute;
  if (task.checks.audit() == Audit::coordinator) return RerunPurpose::audit;
  return task.spec->repair() != nullptr ? RerunPurpose::dispute : RerunPurpose::check;
}

bool is_being_settled(const Task& task) {
  if (!task.checks.is_referee_called() || task.verification().referee) return false;
  if (task.stretches) return true;  // Probation calls no referee for a stretch.
  // If a quorum agrees, the referee was called because of probation.
  const std::uint32_t replicas = replication_of(task).replicas;
  return std::ranges::any_of(contested_ranks(task), [&](std::uint32_t rank) {
    return plurality(task, rank).votes < replicas;
  });
}

bool all_ranks_have_results(const Task& task) {
  const Replication policy = replication_of(task);
  const bool voted = policy.votes() && !policy.has_referee();
  std::vector<std::uint32_t> missing(policy.ranks, policy.has_referee() ? policy.replicas : 1);
  for (const CoordinatorRun& run : *task.coordinator_runs) missing[run.rank] = 1;
  if (policy.has_referee()) {
    for (const std::uint32_t rank : contested_ranks(task)) missing[rank] = 0;
  }
  for (const NodeResult& node_result : task.node_results) {
    const bool believed =
        voted ? node_result.judgement == Judgement::accepted : node_result.is_viable();
    if (believed && missing[node_result.lease.rank] > 0) --missing[node_result.lease.rank];
  }
  return std::ranges::max(missing) == 0;
}

const NodeResult* accepted_failure(const Task& task) {
  for (const NodeResult& each : task.node_results) {
    if (each.judgement == Judgement::accepted && each.outcome != RunStatus::ok) return &each;
  }
  return nullptr;
}

bool all_ranks_accepted(const Task& task) {
  std::vector<bool> accepted(replication_of(task).ranks);
  for (const NodeResult& node_result : task.node_results) {
    if (node_result.judgement == Judgement::accepted) accepted[node_result.lease.rank] = true;
  }
  return std::ranges::find(accepted, false) == accepted.end();
}

std::uint32_t nodes_needed(const Task& task) {
  return starts_from_scratch(task) ? replication_of(task).width : 1;
}

bool starts_from_scratch(const Task& task) {
  const auto counts = [](const NodeResult& each) { return counts_for(each, each.lease.rank); };
  return std::ranges::all_of(task.leases, &Lease::spare) &&
         std::ranges::none_of(task.node_results, counts);
}

std::vector<NodeId> barred_nodes(const Task& task, std::span<const NodeId> forgiven) {
  const Replication policy = replication_of(task);
  std::vector<NodeId> nodes(policy.excluded.begin(), policy.excluded.end());
  for (const NodeResult& node_result : task.node_results) {
    if (std::ranges::count(forgiven, node_result.lease.node) > 0) continue;
    if (policy.needs_distinct_nodes() || !node_result.is_viable()) {
      nodes.push_back(node_result.lease.node);
    }
  }
  if (policy.needs_distinct_nodes()) {
    for (const Lease& lease : task.leases) nodes.push_back(lease.node);
  }
  // A quorum that can do without a further node gives none of them a second try.
  const bool has_one_try = seeks_confirmation(task);
  for (const Attempt& attempt : task.failures) {
    // A node that failed on its own data would fail in the same way again.
    const bool would_repeat = policy.pools() && is_deterministic(attempt.outcome);
    if (would_repeat || has_one_try || is_past_retries(task)) nodes.push_back(attempt.node);
  }
  if (task.refusals) {
    for (const Attempt& refusal : *task.refusals) nodes.push_back(refusal.node);
  }
  for (const Drop& drop : *task.drops) {
    if (has_one_try || has_lost_too_often(drop)) nodes.push_back(drop.node);
  }
  sort_unique(nodes);
  return nodes;
}

std::vector<NodeId> second_chances(const Task& task) {
  std::vector<NodeId> nodes;
  if (replication_of(task).check != Replication::Check::recheck) return nodes;
  for (const NodeResult& each : task.node_results) {
    if (each.judgement == Judgement::disputed) nodes.push_back(each.lease.node);
  }
  return nodes;
}

bool is_past_retries(const Task& task) {
  const Replication policy = replication_of(task);
  return policy.is_verified() && policy.max_retries && task.failures.size() > *policy.max_retries;
}

bool is_inconclusive(const Task& task) {
  return std::ranges::any_of(task.node_results, [&task](const NodeResult& node_result) {
    if (node_result.judgement == Judgement::inconclusive) return true;
    // Each excusable difference involves one of these, which saves comparing all pairs of a gang.
    const bool may_be_excused = node_result.rules.has_other_nans ||
                                node_result.outcome == RunStatus::stack_overflow ||
                                node_result.outcome == RunStatus::out_of_gas;
    const auto differs = [&](const NodeResult& other) {
      return counts_for(other, node_result.lease.rank) && !same(node_result, other) &&
             fault_between(node_result, other, task.spec->limits.gas) != Fault::wrong;
    };
    return is_undecided(node_result) && may_be_excused &&
           std::ranges::any_of(task.node_results, differs);
  });
}

double spot_check_probability(std::uint32_t valid_in_a_row, std::uint32_t trusted_after) {
  if (valid_in_a_row < trusted_after) return 1;
  return std::max(static_cast<double>(trusted_after) / valid_in_a_row, kMinSpotCheck);
}

}  // namespace vcp::scheduler
