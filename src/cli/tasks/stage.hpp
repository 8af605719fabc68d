// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/responses.hpp"
#include "vcp/client/url.hpp"

/// A stage is a set, or a task outside a set.
namespace vcp::cli {

/// Returns "set ID" or "task ID".
[[nodiscard]] inline std::string stage_name(const StageId& stage) {
  return (stage.is_set ? "set " : "task ") + stage.id;
}

[[nodiscard]] inline std::string route_of_stage(const StageId& stage) {
  return (stage.is_set ? "/sets/" : "/tasks/") + client::percent_encode(stage.id);
}

[[nodiscard]] inline std::string retry_command_of(const StageId& stage) {
  return (stage.is_set ? "vcp sets retry " : "vcp tasks retry ") + stage.id;
}

}  // namespace vcp::cli
