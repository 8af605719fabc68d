// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "nodes/commands.hpp"
#include "rest/endpoint.hpp"
#include "rest/parameter.hpp"
#include "rest/state.hpp"
#include "vcp/model/node.hpp"
#include "vcp/model/protocol/fields.hpp"

namespace vcp::rest {

inline constexpr Parameter kNodeId{"id", param::String{.named_schema = "NodeId"}, "The node's id."};

[[nodiscard]] inline NodeId node_in_path(const http::Request& request) {
  return {std::string(request.param(kNodeId.name))};
}

/// Parses a registration. A node that authenticates with its own token may omit `node_id`.
[[nodiscard]] server::RegisterNode read_registration(protocol::Fields& fields,
                                                     const http::Principal& who);

/// Fails with `conflict` if the node that runs inside the server has this name.
[[nodiscard]] Result<> check_is_not_own_node(const State& api, const std::string& name);

/// Renders the response to a node's first registration as it is stored, without the token.
[[nodiscard]] server::StoredResponse render_new_node(const model::NodePtr& node);

/// Returns the response to a registration, with the member `node_token` unless `token` is empty.
[[nodiscard]] http::Response registration_response(server::Created created, std::string_view token);

[[nodiscard]] std::string render_node(const model::Node& node, std::string_view release = {});

/// Renders a node with the release that it last named.
[[nodiscard]] std::string render_with_release(const State& api, const model::Node& node);

/// Returns the schema of the JSON that `render_node` produces.
[[nodiscard]] Schema node_schema();

void add_node_list_endpoint(Endpoints& endpoints);

}  // namespace vcp::rest
