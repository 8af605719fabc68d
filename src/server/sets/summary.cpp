// SPDX-License-Identifier: Apache-2.0
#include "summary.hpp"

#include <algorithm>

#include "retries/attempts.hpp"
#include "retries/plan.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::server {

void SetSummary::add(const Views& views, const model::Task& row) {
  const model::Verification& asked = row.spec->verification;
  ++requested[asked.referee ? "refereed" : to_string(asked.mode)];
  if (row.status == model::TaskStatus::completed) {
    ++levels.at(std::to_underlying(verification_level(row)));
  }
  if (is_unsuccessful(row)) ++failures[main_cause(row)];
  if (row.status == model::TaskStatus::pending && !first_waiting) first_waiting = row.id;
  if (row.reused) ++reused;
  if (row.spec->repair() != nullptr) ++repaired;
  if (was_memory_refused(row)) ++memory_refused;
  if (row.checks.has_skipped_draw()) ++quorum_not_drawn;
  if (asked.proof && asked.proof->development_key) ++development_key;
  if (row.stretches && views.resumable.find(row.id)) ++resumable;
  if (std::ranges::count(row.node_results, model::Judgement::disputed,
                         &model::NodeResult::judgement) > 0) {
    ++disputed;
  }
  attempts += row.started;
  if (const model::TaskResult* const run = row.last_run(); run != nullptr && !row.reused) {
    // An unverified node can claim any number, so the sums saturate.
    gas_used += std::min(run->gas_used, UINT64_MAX - gas_used);
    execution_time_ms += std::min(run->execution_time_ms, UINT64_MAX - execution_time_ms);
  }
}

bool was_memory_refused(const model::Task& task, std::optional<std::uint32_t> rank) {
  return std::ranges::any_of(task.node_results, [rank](const model::NodeResult& answer) {
    return !answer.detail.empty() && answer.outcome == RunStatus::ok &&
           answer.judgement == model::Judgement::accepted &&
           (!rank || answer.lease.rank == *rank) &&
           has_cause(answer.outcome, answer.detail, FailureCause::memory_limit);
  });
}

}  // namespace vcp::server
