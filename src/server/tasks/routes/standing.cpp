// SPDX-License-Identifier: Apache-2.0
#include "standing.hpp"

#include "retries/attempts.hpp"
#include "retries/doubts.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::rest {

// If the store cannot be read, the worst outcome is a needless warning or retry.
TaskStanding standing_of(const server::Views& views, const model::Task& task) {
  TaskStanding standing;
  if (server::is_retry_noted(task)) {
    standing.retried_as = server::noted_retry(views, task.id).value_or(std::nullopt);
  }
  if (views.offenders.empty()) return standing;
  standing.is_suspect = views.offenders.is_suspect(task);
  if (standing.is_suspect) standing.retry = server::find_retry(views, task).value_or(std::nullopt);
  auto origins = server::DoubtSearch(views).of_inputs(task);
  standing.origins = origins ? std::move(*origins) : server::DoubtOrigins{server::stage_of(task)};
  if (!standing.is_suspect && standing.origins.empty()) return standing;
  const model::TaskPtr repair = server::find_repair(views, task.id).value_or(nullptr);
  if (repair && replaces_result(*repair)) {
    standing.repaired_as = server::current_result(views, repair).value_or(repair)->id;
  }
  return standing;
}

}  // namespace vcp::rest
