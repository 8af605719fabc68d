// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "nodes/node_protocol.hpp"
#include "rest/change_log.hpp"
#include "rest/handlers.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/render.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

using http::Principal;
using http::Request;
using http::Role;
using model::NodePtr;
using protocol::consists_of_name_characters;
using protocol::Fields;
using server::RegisterNode;
using server::StoredResponse;

namespace {

/// Parses a registration. A node that authenticates with its own token may omit `node_id`.
RegisterNode read_registration(Fields& fields, const Principal& who) {
  protocol::Registration given{.slots = 0, .threads = 0};
  protocol::read_members(fields, given);
  if (!fields.has("node_id")) {
    if (who.role == Role::node) given.node_id = who.subject;
    if (given.node_id.empty()) fields.fail("node_id", "missing");
  }
  if (!consists_of_name_characters(given.node_id, "_-")) {
    fields.fail("node_id", "can only contain letters, digits, _ and -");
  }
  if (!given.node_type.empty() && !model::parse_node_type(given.node_type)) {
    fields.fail("node_type", "there is no type " + json::quote(given.node_type));
  }
  if (given.slots == 0) given.slots = given.capabilities.cpu_cores;
  if (given.threads == 0) given.threads = given.slots;
  if (given.threads > given.slots) fields.fail("threads", "must not be more than slots");
  const bool leaving = given.leaving;
  const auto kind =
      who.role == Role::node ? RegisterNode::Kind::returning : RegisterNode::Kind::joining;
  return {.node = server::to_registration(std::move(given), who.owner),
          .kind = kind,
          .leaving = leaving};
}

/// Adds `node_token` to a response that contains a rendered node.
void add_token(StoredResponse& answer, const std::string& secret) {
  answer.body.pop_back();
  answer.body += ",\"node_token\":" + json::quote(secret) + "}";
}

NodePtr find_node(State& api, const Request& request) {
  return api.views().nodes.find(NodeId{std::string(request.param("id"))});
}

Async<Handled> set_draining(State& api, const Request& request, bool draining) {
  const NodeId id{std::string(request.param("id"))};
  const server::DrainNode command{.node = id, .draining = draining};
  VCP_CO_TRY_ASSIGN(const auto node, co_await api.coordinator().send(command));
  log_change(request, "node " + id.value + (draining ? " is draining" : " may take work again"));
  co_return json_response(render_node(*node));
}

}  // namespace

Result<> check_acts_for(const Principal& who, std::string_view node) {
  if (who.role == Role::node && who.subject != node) {
    return fail(Code::forbidden, "this token is for the node " + who.subject + " only");
  }
  return {};
}

Async<Handled> post_node(State& api, Request& request) {
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  auto command = protocol::read_object(
      body, [&request](Fields& fields) { return read_registration(fields, request.principal); });
  VCP_CO_TRY(command);
  const NodeId id = command->node.id;
  VCP_CO_TRY_ASSIGN(const auto idempotency_key,
                    idempotency_key_of(request, sha256(request.body), id.value));
  const Principal& who = request.principal;
  VCP_CO_TRY(check_acts_for(who, id.value));
  if (id.value == api.services.own_node) {
    co_return fail(Code::conflict, "the node " + api.services.own_node + " is the server itself");
  }
  if (who.role == Role::join) command->node.joined_with = token_of(who);

  const bool is_new = command->kind == RegisterNode::Kind::joining;
  const std::string secret = make_secret(api.coordinator().random());
  command->secret = sha256(secret);
  const auto render = [is_new](const NodePtr& node) {
    return StoredResponse{.status = is_new ? 201U : 200U,
                          .body = render_node(server::without_track_record(*node)),
                          .subject = node->id().value};
  };
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator().create(command, render, token_of(who),
                                                                    idempotency_key));
  // A node re-registers with its own token at every start and stop, which is not worth logging.
  if (is_new) {
    log_change(request, "node " + created.response.subject + " was registered");
    add_token(created.response, secret);
  }
  http::Response response = created_response(created, "/api/v1/nodes/");
  response.headers.emplace_back("Cache-Control", "no-store");
  co_return response;
}

namespace {

/// The sort order of a node list.
enum class NodeOrder : std::uint8_t { id, least_healthy, busiest };

std::optional<NodeOrder> parse_node_order(std::string_view name) {
  if (name == "node_id") return NodeOrder::id;
  if (name == "health") return NodeOrder::least_healthy;
  if (name == "load") return NodeOrder::busiest;
  return std::nullopt;
}

/// A node's sort key. The id breaks ties.
using Position = std::pair<double, std::string_view>;

Position position_of(const model::Node& node, NodeOrder order) {
  switch (order) {
    case NodeOrder::id:
      break;
    case NodeOrder::least_healthy:
      return {node.health_score(), node.id().value};
    case NodeOrder::busiest:
      return {static_cast<double>(node.slots_free()) / node.registration.slots, node.id().value};
  }
  return {0, node.id().value};
}

/// Decodes a cursor, which is "NUMBER ID", or just the id if the list is sorted by id.
std::optional<Position> read_position(std::string_view cursor, NodeOrder order) {
  if (order == NodeOrder::id) return Position{0, cursor};
  Position position;
  const auto [end, error] =
      std::from_chars(cursor.data(), cursor.data() + cursor.size(), position.first);
  position.second = cursor.substr(static_cast<std::size_t>(end - cursor.data()));
  if (error != std::errc() || !position.second.starts_with(' ')) return std::nullopt;
  position.second.remove_prefix(1);
  return position;
}

}  // namespace

Async<Handled> list_nodes(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {kLimitName, kCursorName, "status",
                                                             "region", "type", "sort"}));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto status, query.choice("status", model::parse_node_status));
  VCP_CO_TRY_ASSIGN(const auto type, query.choice("type", model::parse_node_type));
  const auto region = query.find("region");
  VCP_CO_TRY_ASSIGN(const auto sort, query.choice("sort", parse_node_order));
  const NodeOrder order = sort.value_or(NodeOrder::id);
  std::optional<Position> after;
  if (asked.cursor) {
    after = read_position(*asked.cursor, order);
    if (!after) co_return fail_field("?cursor", "is from a list with a different sort order");
  }

  std::vector<NodePtr> nodes = api.views().nodes.all();
  std::uint64_t commit = 0;
  std::erase_if(nodes, [&](const NodePtr& node) {
    return (after && position_of(*node, order) <= *after) ||
           (status && node->status() != *status) || (type && node->registration.type != *type) ||
           (region && node->registration.region != *region);
  });
  bool more = nodes.size() > asked.limit;
  const std::size_t shown = std::min(nodes.size(), asked.limit);
  const auto middle = nodes.begin() + static_cast<std::ptrdiff_t>(shown);
  std::ranges::partial_sort(nodes, middle, {},
                            [order](const NodePtr& node) { return position_of(*node, order); });
  nodes.resize(shown);
  std::string items;
  json::Writer writer(items);
  writer.begin_array();
  std::string last;
  for (const NodePtr& node : nodes) {
    commit = std::max(commit, node->commit);
    writer.raw(render_node(*node));
    const auto [rank, id] = position_of(*node, order);
    last = order == NodeOrder::id ? std::string(id) : fmt::format("{} {}", rank, id);
    if (items.size() < kPageBytes || node == nodes.back()) continue;
    more = true;
    break;
  }
  writer.end_array();
  VCP_CO_TRY(co_await api.coordinator().durable(commit));
  std::optional<std::string> next;
  if (more) next = std::move(last);
  co_return list_response(request, std::move(items), next);
}

Async<Handled> get_node(State& api, Request& request) {
  const NodePtr node = find_node(api, request);
  if (!node) co_return not_found("node");
  VCP_CO_TRY(co_await api.coordinator().durable(node->commit));
  co_return json_response(render_node(*node));
}

Async<Handled> delete_node(State& api, Request& request) {
  const NodeId id{std::string(request.param("id"))};
  const server::RemoveNode command{id};
  VCP_CO_TRY(co_await api.coordinator().send(command));
  log_change(request, "node " + id.value + " was removed");
  co_return no_content();
}

Async<Handled> drain_node(State& api, Request& request) { return set_draining(api, request, true); }

Async<Handled> undrain_node(State& api, Request& request) {
  return set_draining(api, request, false);
}

Async<Handled> put_heartbeat(State& api, Request& request) {
  const NodeId id{std::string(request.param("id"))};
  VCP_CO_TRY(check_acts_for(request.principal, id.value));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  VCP_CO_TRY_ASSIGN(const auto beat, protocol::read_message<protocol::Heartbeat>(body));

  VCP_CO_TRY_ASSIGN(const auto reply,
                    co_await server::handle_heartbeat(api.coordinator(), id, beat));
  co_return json_response(protocol::to_json(reply));
}

}  // namespace vcp::rest
