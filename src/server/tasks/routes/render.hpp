// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/scheduler/scheduler.hpp"

namespace vcp::rest {

[[nodiscard]] std::string render_node(const model::Node& node);

/// The output bytes of a task.
struct Outputs {
  std::string whole;
  std::vector<std::string> parts;  ///< the outputs of a gang, indexed by rank
};

/// Renders a task. If `outputs` is null, as it is for lists, the output and the log are omitted.
[[nodiscard]] std::string render_task(const model::Task& task, const Outputs* outputs);

/// Returns the task as its owner may see it: anonymous training does not reveal which nodes ran it.
[[nodiscard]] model::Task visible(model::Task task);

/// Returns whether the task has an output that can be shown.
[[nodiscard]] bool has_output(const model::Task& task);

}  // namespace vcp::rest
