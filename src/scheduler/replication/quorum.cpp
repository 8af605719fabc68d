// SPDX-License-Identifier: Apache-2.0
#include "quorum.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "comparison.hpp"

namespace vcp::scheduler {
namespace {

constexpr double kMinSpotCheck = 0.05;

std::uint32_t live_runs(const Task& task, std::uint32_t rank) {
  return static_cast<std::uint32_t>(std::ranges::count(task.leases, rank, &Lease::rank));
}

bool counts(const NodeResult& node_result, std::uint32_t rank) {
  return node_result.lease.rank == rank && node_result.is_viable();
}

Tally first_result(const Task& task, std::uint32_t rank) {
  Tally result;
  for (const NodeResult& node_result : task.node_results) {
    if (counts(node_result, rank)) result.winner = &node_result;
  }
  result.wanted = result.winner || live_runs(task, rank) > 0 ? 0 : 1;
  return result;
}

/// The most common result of a rank, and how many nodes returned it.
struct Plurality {
  const NodeResult* node_result = nullptr;
  std::uint32_t votes = 0;
};

Plurality plurality(const Task& task, std::uint32_t rank) {
  Plurality best;
  for (const NodeResult& node_result : task.node_results) {
    if (!counts(node_result, rank)) continue;
    const auto votes = static_cast<std::uint32_t>(std::ranges::count_if(
        task.node_results,
        [&](const NodeResult& other) { return counts(other, rank) && same(node_result, other); }));
    if (votes > best.votes) best = {&node_result, votes};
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
  return std::ranges::any_of(task.node_results, [&](const NodeResult& node_result) {
    return trusted(node_result.lease) && !depends_on_engine(node_result.outcome);
  });
}

/// Tallies a training round. Every result counts, whatever it contains; failed runs have no result.
Tally cohort(const Task& task) {
  const std::size_t result_count = task.node_results.size();
  const std::size_t clients = task.spec->training->clients;
  Tally result;
  if (result_count >= clients) result.winner = &task.node_results.back();
  const std::size_t expected = result_count + task.leases.size();
  result.wanted = static_cast<std::uint32_t>(clients - std::min(clients, expected));
  return result;
}

Tally quorum(const Task& task, std::uint32_t rank) {
  const Verification& asked = task.verification();
  const auto result_count = static_cast<std::uint32_t>(std::ranges::count_if(
      task.node_results, [&](const NodeResult& each) { return counts(each, rank); }));
  const std::uint32_t live = live_runs(task, rank);
  const Plurality best = plurality(task, rank);
  Tally result;
  const bool accepted = best.node_result && best.node_result->judgement == Judgement::accepted;
  result.contested = asked.referee && !accepted && best.votes < result_count;
  if (accepted || result.contested || best.votes >= asked.agree) {
    result.winner = best.node_result;
    return result;
  }
  if (lone_trusted_run(task, rank, result_count, live)) {
    result.winner = best.node_result;
    return result;
  }
  if (result_count + live == 0 && asked.adaptive && task.spec->requirements.min_nodes == 1) {
    result.wanted = 1;  // Whether more runs are needed depends on the node that is chosen.
    return result;
  }
  const std::uint32_t expected = best.votes + live;
  if (expected >= asked.agree) return result;
  const std::uint32_t room =
      asked.max_replicas > result_count + live ? asked.max_replicas - result_count - live : 0;
  result.cannot_agree = expected + room < asked.agree;
  result.wanted = result.cannot_agree ? 0 : asked.agree - expected;
  return result;
}

}  // namespace

Tally tally(const Task& task, std::uint32_t rank) {
  if (task.spec->training) return cohort(task);
  // Once the coordinator has run the rank itself, a single matching result is enough.
  const bool votes =
      task.verification().mode == VerificationMode::quorum && !task.coordinator_run(rank);
  return votes ? quorum(task, rank) : first_result(task, rank);
}

std::optional<std::uint32_t> next_rank_to_run(const Task& task) {
  for (std::uint32_t rank = 0; rank < task.spec->requirements.min_nodes; ++rank) {
    if (tally(task, rank).wanted > 0) return rank;
  }
  return std::nullopt;
}

std::vector<std::uint32_t> contested_ranks(const Task& task) {
  std::vector<const NodeResult*> first(task.spec->requirements.min_nodes);
  std::set<std::uint32_t> ranks;
  for (const NodeResult& node_result : task.node_results) {
    if (!node_result.is_viable()) continue;
    const NodeResult*& model = first[node_result.lease.rank];
    if (model == nullptr) model = &node_result;
    if (!same(node_result, *model)) ranks.insert(node_result.lease.rank);
  }
  return {ranks.begin(), ranks.end()};
}

bool all_ranks_have_results(const Task& task) {
  const Verification& asked = task.verification();
  const bool voted = asked.mode == VerificationMode::quorum && !asked.referee;
  std::vector<std::uint32_t> missing(task.spec->requirements.min_nodes,
                                     asked.referee ? asked.agree : 1);
  for (const CoordinatorRun& run : *task.coordinator_runs) missing[run.rank] = 1;
  if (asked.referee) {
    for (const std::uint32_t rank : contested_ranks(task)) missing[rank] = 0;
  }
  for (const NodeResult& node_result : task.node_results) {
    const bool believed =
        voted ? node_result.judgement == Judgement::accepted : node_result.is_viable();
    if (believed && missing[node_result.lease.rank] > 0) --missing[node_result.lease.rank];
  }
  return std::ranges::max(missing) == 0;
}

std::uint32_t width(const TaskSpec& spec) {
  const std::uint32_t ranks = spec.requirements.min_nodes;
  const bool compared = ranks > 1 && spec.verification.mode == VerificationMode::quorum;
  return compared ? ranks * spec.verification.agree : ranks;
}

bool is_past_retries(const Task& task) {
  return task.failures.size() > task.spec->max_retries &&
         task.spec->verification.mode != VerificationMode::none;
}

bool is_inconclusive(const Task& task) {
  return std::ranges::any_of(task.node_results, [&task](const NodeResult& node_result) {
    const auto differs = [&](const NodeResult& other) {
      return counts(other, node_result.lease.rank) &&
             engines_may_differ(node_result, other, task.spec->limits.gas);
    };
    return node_result.judgement == Judgement::inconclusive ||
           (node_result.judgement == Judgement::open && depends_on_engine(node_result.outcome) &&
            std::ranges::any_of(task.node_results, differs));
  });
}

double spot_check_probability(std::uint32_t valid_in_a_row, std::uint32_t trusted_after) {
  if (valid_in_a_row < trusted_after) return 1;
  return std::max(static_cast<double>(trusted_after) / valid_in_a_row, kMinSpotCheck);
}

}  // namespace vcp::scheduler
