// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "rest/endpoint.hpp"
#include "state/services.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::rest {

/// Defines `TaskInfo`, the schema of a rendered task, and those that it refers to.
void define_task_schemas(Endpoints& endpoints);

/// The output bytes of a task.
struct Outputs {
  std::string whole;
  std::vector<std::string> parts;  ///< the outputs of a gang, indexed by rank
};

/// Renders a task. If `outputs` is null, as it is for lists, the output and the log are omitted.
[[nodiscard]] std::string render_task(const server::Views& views, const model::Task& task,
                                      const Outputs* outputs);

/// Renders the members of a submission that `render_task` leaves out.
[[nodiscard]] std::string render_task_settings(const model::TaskSpec& spec);

/// Renders the response to a submission. It is replayed even after the task has been deleted, so
/// that a repeated request never runs twice.
[[nodiscard]] server::StoredResponse render_new_task(const model::TaskPtr& task);

/// Returns the task as its owner may see it: anonymous training does not reveal which nodes ran it.
[[nodiscard]] model::Task visible(model::Task task);

/// Returns whether the task has an output that can be shown.
[[nodiscard]] bool has_output(const model::Task& task);

}  // namespace vcp::rest
