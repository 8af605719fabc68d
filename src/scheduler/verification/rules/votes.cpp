// SPDX-License-Identifier: Apache-2.0
#include "votes.hpp"

#include <string>

#include "quorum.hpp"

namespace vcp::scheduler {
namespace {

step::Fail fail_without_quorum(const Task& task) {
  step::Fail failure{.detail = std::to_string(task.node_results.size()) +
                               " nodes answered, but no " +
                               std::to_string(replication_of(task).replicas) + " of them agreed"};
  for (const NodeResult& each : task.node_results) {
    failure.failures.push_back({each.lease.node, each.lease.epoch, each.outcome,
                                "answered " + each.result->output_sha256.to_string() + " with " +
                                    std::to_string(each.result->gas_used) + " gas"});
  }
  return failure;
}

NextStep close_vote(const Task& task, std::uint32_t rank, const Tally& votes) {
  if (task.stretches) return step::CloseStretch{};
  const NodeResult* const winner = votes.winner ? votes.winner : votes.fallback;
  return step::CloseRank{.rank = rank,
                         .winner = winner,
                         .is_fallback = votes.fallback != nullptr,
                         .is_failure = winner->outcome != RunStatus::ok && !votes.contested};
}

}  // namespace

NextStep after_votes(const Task& task, std::uint32_t rank,
                     const std::function<bool()>& has_other_nodes) {
  const Tally votes = tally(task, rank);
  if (votes.cannot_agree) return fail_without_quorum(task);
  const bool falls_back = votes.fallback && task.leases.empty() && !has_other_nodes();
  if (votes.winner || falls_back) return close_vote(task, rank, votes);
  return step::AwaitRuns{};
}

NextStep after_last_vote(const Task& task, std::uint32_t rank) {
  const Tally votes = tally(task, rank);
  if (votes.fallback) return close_vote(task, rank, votes);
  return step::Stop{};
}

}  // namespace vcp::scheduler
