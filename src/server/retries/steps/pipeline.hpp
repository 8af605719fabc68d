// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "retries/repair.hpp"
#include "retries/stages.hpp"
#include "step.hpp"

/// Retries a stage of a pipeline together with the stages that were cancelled because of it, or
/// repairs it together with those that read its files. A stage is a set, or a task outside any set.
namespace vcp::server {

struct RetriedStage {
  model::WorkId id = {};
  bool is_set = false;
  model::WorkId retry = {};
  std::optional<std::string> refusal = {};
};

template <class Visitor>
void describe(Visitor& visit, const RetriedStage& r) {
  visit(r.id, {.name = "id", .help = "The task or set that had failed or was cancelled."});
  visit(r.is_set, {.name = "is_set"});
  visit(r.retry,
        {.name = "retry_id",
         .help = "The id to follow from now on. It equals `id` for a set, and after a refusal."});
  visit(r.refusal, {.name = "refusal",
                    .help = "Why the stage, or some of its tasks, could not be submitted again."});
}

struct RetriedPipeline {
  std::vector<RetriedStage> stages = {};  ///< Empty if the step has paused.
  std::optional<RepairReport> repair = {};
};

/// Takes a step of the retry of a pipeline, or of its repair if the options ask for that.
[[nodiscard]] Async<Result<RetriedPipeline>> continue_pipeline(RetryStep& step,
                                                               const OwnedStage& first);

}  // namespace vcp::server
