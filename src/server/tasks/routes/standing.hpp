// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "state/services.hpp"
#include "vcp/base/description.hpp"

namespace vcp::rest {

inline constexpr FieldSpec kSuspectSourcesField{
    .name = "suspect_sources",
    .help = "With suspect inputs: up to 100 stages to retry with `suspect` and `/dependents`.",
    .empty = Empty::left_out,
    .schema = "Stage"};

/// The members of a task's response that depend on what has happened since the task ended.
struct TaskStanding {
  bool is_suspect = false;
  std::optional<TaskId> retry = {};
  std::optional<TaskId> retried_as = {};
  server::DoubtOrigins origins = {};
  std::optional<TaskId> repaired_as = {};
};

[[nodiscard]] TaskStanding standing_of(const server::Views& views, const model::Task& task);

template <class Visitor>
void describe(Visitor& visit, const TaskStanding& r) {
  visit(r.is_suspect ? &r.is_suspect : nullptr,
        {.name = "suspect",
         .help = "True if the result rests on the word of a node that was caught later; otherwise "
                 "left out.",
         .empty = Empty::left_out});
  visit(r.retry ? &*r.retry : nullptr,
        {.name = "retry_id",
         .help = "Only with `suspect`: the task that runs this one again, if there is one.",
         .empty = Empty::left_out,
         .schema = "TaskId"});
  visit(r.retried_as,
        {.name = "retried_as",
         .help = "For a failed or cancelled task outside a set: the task that was last "
                 "submitted in its place.",
         .empty = Empty::left_out,
         .schema = "TaskId"});
  visit(!r.origins.empty(),
        {.name = "suspect_inputs",
         .help = "Present if the result was computed, directly or not, from the files or the state "
                 "of a suspect task, and no repair has confirmed those.",
         .empty = Empty::left_out});
  visit(r.origins, kSuspectSourcesField);
  visit(r.repaired_as, {.name = "repaired_as",
                        .help = "The repair whose result has replaced this one.",
                        .empty = Empty::left_out,
                        .schema = "TaskId"});
}

}  // namespace vcp::rest
