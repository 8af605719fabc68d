// SPDX-License-Identifier: Apache-2.0
#include "level.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "vcp/model/repair.hpp"

namespace vcp::server {

namespace {

std::uint32_t fewest_accepted_answers(const model::Task& task) {
  std::vector<std::uint32_t> votes(task.spec->requirements.min_nodes);
  for (const model::NodeResult& answer : task.node_results) {
    if (answer.judgement == model::Judgement::accepted) ++votes[answer.lease.rank];
  }
  return std::ranges::min(votes);
}

bool was_outvoted(const model::Task& task) {
  if (task.stretches) return task.stretches->verified.checks.outvoted > 0;
  return std::ranges::count(task.node_results, model::Judgement::disputed,
                            &model::NodeResult::judgement) > 0;
}

}  // namespace

log::Assurance verification_level(const model::Task& task) {
  using log::Assurance;
  const model::Verification& method = task.verification();
  if (method.proof) return method.proof->development_key ? Assurance::unchecked : Assurance::proof;
  if (is_wholly_rechecked(task)) return Assurance::rechecked;
  if (method.mode != model::VerificationMode::quorum) return Assurance::unchecked;
  const std::uint32_t votes = task.stretches
                                  ? task.stretches->verified.checks.fewest_votes.value_or(0)
                                  : fewest_accepted_answers(task);
  if (votes < 2 || accepted_adaptively(task)) return Assurance::unchecked;
  if (task.stretches && task.stretches->planned_teams > 1) return Assurance::quorum;
  return method.referee && !was_outvoted(task) ? Assurance::refereed : Assurance::quorum;
}

bool accepted_adaptively(const model::Task& task) {
  const model::Verification& asked = task.verification();
  // A quorum with a referee or with checkpoints is never adaptive.
  return asked.mode == model::VerificationMode::quorum && !asked.referee && !task.stretches &&
         !task.checks.is_confirmed_by_rerun() && fewest_accepted_answers(task) < asked.agree;
}

}  // namespace vcp::server
