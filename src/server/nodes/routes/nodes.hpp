// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/parameter.hpp"
#include "vcp/model/node.hpp"

namespace vcp::rest {

inline constexpr Parameter kNodeId{"id", param::String{.named_schema = "NodeId"}, "The node's id."};

[[nodiscard]] inline NodeId node_in_path(const http::Request& request) {
  return {std::string(request.param(kNodeId.name))};
}

[[nodiscard]] std::string render_node(const model::Node& node);

/// Returns the schema of the JSON that `render_node` produces.
[[nodiscard]] Schema node_schema();

}  // namespace vcp::rest
