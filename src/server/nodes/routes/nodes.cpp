// SPDX-License-Identifier: Apache-2.0
#include "nodes.hpp"

#include "content/routes/content.hpp"
#include "nodes/conviction.hpp"
#include "nodes/node_protocol.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/user_agent.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"

namespace vcp::rest {

using http::Principal;
using http::Request;
using model::NodePtr;
using protocol::consists_of_name_characters;
using protocol::Fields;
using server::RegisterNode;
using server::StoredResponse;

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

Result<> check_is_not_own_node(const State& api, const std::string& name) {
  if (name != api.own_node) return {};
  return fail(Code::conflict, "the node " + name + " is the server itself");
}

StoredResponse render_new_node(const NodePtr& node) {
  return {.status = 201,
          .body = render_node(server::without_track_record(*node)),
          .subject = node->id().value};
}

http::Response registration_response(server::Created created, std::string_view token) {
  if (!token.empty()) {
    created.response.body.pop_back();
    created.response.body += ",\"node_token\":" + json::quote(token) + "}";
  }
  http::Response response = created_response(std::move(created), "/api/v1/nodes/");
  response.headers.emplace_back("Cache-Control", "no-store");
  return response;
}

std::string render_with_release(const State& api, const model::Node& node) {
  if (node.id().value == api.own_node) return render_node(node, kVersion);
  return render_node(node, api.views.nodes.release_of(node.id()));
}

namespace {

constexpr Roles kJoining{Role::admin, Role::join, Role::node};

void note_node_release(const State& api, const NodeId& id, const Request& request) {
  api.views.nodes.note_release(id, release_in_user_agent(request.header("User-Agent")));
}

Async<Handled> set_draining(State& api, const Request& request, bool draining) {
  const NodeId id = node_in_path(request);
  const server::DrainNode command{.node = id, .draining = draining};
  VCP_CO_TRY_ASSIGN(const auto node, co_await api.coordinator.send(command));
  log_change(request, "node " + id.value + (draining ? " is draining" : " may take work again"));
  co_return json_response(render_with_release(api, *node));
}

Async<Handled> post_node(State& api, Request& request) {
  auto command = read_body(request.body, [&request](Fields& fields) {
    return read_registration(fields, request.principal);
  });
  VCP_CO_TRY(command);
  const NodeId id = command->node.id;
  VCP_CO_TRY_ASSIGN(const auto idempotency_key,
                    idempotency_key_of(request, sha256(request.body), id.value));
  const Principal& who = request.principal;
  VCP_CO_TRY(check_acts_for(who, id.value));
  VCP_CO_TRY(check_is_not_own_node(api, id.value));
  if (who.role == Role::join) command->node.joined_with = token_of(who);

  const bool is_new = command->kind == RegisterNode::Kind::joining;
  const std::string secret = make_secret(api.random);
  command->secret = sha256(secret);
  const auto render = [is_new](const NodePtr& node) {
    StoredResponse response = render_new_node(node);
    if (!is_new) response.status = 200;
    return response;
  };
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator.create(command, render, token_of(who),
                                                                  idempotency_key));
  note_node_release(api, id, request);
  // A node re-registers with its own token at every start and stop, which is not worth logging.
  if (!is_new) co_return registration_response(std::move(created), "");
  log_change(request, "node " + created.response.subject + " was registered");
  co_return registration_response(std::move(created), secret);
}

Async<Handled> get_node(State& api, Request& request) {
  const NodePtr node = api.views.nodes.find(node_in_path(request));
  if (!node) co_return not_found("node");
  VCP_CO_TRY(co_await api.coordinator.durable(node->commit));
  co_return json_response(render_with_release(api, *node));
}

Async<Handled> delete_node(State& api, Request& request) {
  const NodeId id = node_in_path(request);
  const server::RemoveNode command{id};
  VCP_CO_TRY(co_await api.coordinator.send(command));
  log_change(request, "node " + id.value + " was removed");
  co_return no_content();
}

Async<Handled> leave_mesh(State& api, Request& request) {
  const NodeId id = node_in_path(request);
  VCP_CO_TRY(check_acts_for(request.principal, id.value));
  VCP_CO_TRY(check_is_not_own_node(api, id.value));
  const server::LeaveMesh command{id};
  VCP_CO_TRY_ASSIGN(const auto departure,
                    co_await api.coordinator.send(command, token_of(request.principal)));
  log_change(request, "node " + id.value + " has left");
  co_return json_response(protocol::to_json(departure));
}

Async<Handled> drain_node(State& api, Request& request) { return set_draining(api, request, true); }

Async<Handled> undrain_node(State& api, Request& request) {
  return set_draining(api, request, false);
}

constexpr Parameter kEarlierNodes{"earlier", param::Flag{.fallback = false},
                                  "Whether it also applies to all earlier nodes of this name."};

Async<Handled> distrust_node(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const bool with_earlier, query.get(kEarlierNodes));
  const server::DistrustNode command{node_in_path(request), with_earlier};
  VCP_CO_TRY_ASSIGN(const auto outcome, co_await api.coordinator.send(command));
  log_change(request, "node " + command.node.value + " is distrusted");
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

Async<Handled> put_heartbeat(State& api, Request& request) {
  const NodeId id = node_in_path(request);
  VCP_CO_TRY(check_acts_for(request.principal, id.value));
  VCP_CO_TRY_ASSIGN(const auto beat, read_body<protocol::Heartbeat>(request.body));

  VCP_CO_TRY_ASSIGN(auto reply, co_await server::handle_heartbeat(api, id, beat));
  note_node_release(api, id, request);
  reply.version = kVersion;
  reply.to_prepare = modules_to_prepare(api);
  co_return json_response(protocol::to_json(reply));
}

constexpr std::string_view kSafetyPolicy =
    "The node enters safe mode when it exceeds either of the first two limits or reaches the "
    "third.";

}  // namespace

void add_node_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::nodes);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/nodes",
       .roles = kJoining,
       .summary = "Register a node",
       .detail =
           "The first registration returns `node_token`, the node's own token. A node that "
           "registers again, for example after a restart, sends that token. It then gets "
           "200, and the tasks it held go back in the queue. Without the token, an id that is "
           "already taken returns 409, as does `local` while the server runs tasks itself. A node "
           "that shuts down registers a last time, with `leaving`, and is then `offline`, or "
           "removed if it is ephemeral.",
       .body = Body::json("NodeRegistration"),
       .success = {.status = 201, .schema = "Node", .or_existing = true},
       .errors = {409},
       .handler = post_node});
  add_node_list_endpoint(endpoints);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/nodes/{id}",
                 .roles = kReaders,
                 .summary = "A node",
                 .parameters = {kNodeId},
                 .success = {.schema = "Node", .etag = true},
                 .handler = get_node});
  endpoints.add(
      {.method = Method::del,
       .path = "/api/v1/nodes/{id}",
       .roles = kAdmin,
       .summary = "Remove a node: its token is revoked, and its tasks go back in the queue",
       .parameters = {kNodeId},
       .success = {.status = 204},
       .handler = delete_node});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/nodes/{id}/leave",
                 .roles = kNodes,
                 .summary = "Leave the mesh for good, as the node itself",
                 .detail =
                     "Revokes the node's token and removes the node. It stays listed as `offline` "
                     "instead if it registered with a join token, or if an unfinished task with "
                     "`distinct_owners` has a result from it. An ephemeral node never stays.",
                 .parameters = {kNodeId},
                 .body = Body::ignored(),
                 .success = {.schema = "Departure"},
                 .handler = leave_mesh});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/nodes/{id}/drain",
                 .roles = kAdmin,
                 .summary = "Stop giving a node new work",
                 .parameters = {kNodeId},
                 .body = Body::ignored(),
                 .success = {.schema = "Node"},
                 .handler = drain_node});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/nodes/{id}/undrain",
                 .roles = kAdmin,
                 .summary = "Give a node work again",
                 .parameters = {kNodeId},
                 .body = Body::ignored(),
                 .success = {.schema = "Node"},
                 .handler = undrain_node});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/nodes/{id}/distrust",
                 .roles = kAdmin,
                 .summary = "Treat a node as caught, so that its results become suspect",
                 .detail = "This cannot be undone. If no node has the name now, it applies to the "
                           "last one that had it.",
                 .parameters = {kNodeId, kEarlierNodes},
                 .body = Body::ignored(),
                 .success = {.schema = "DistrustedNode"},
                 .handler = distrust_node});
  endpoints.add(
      {.method = Method::put,
       .path = "/api/v1/nodes/{id}/heartbeat",
       .roles = kNodes,
       .summary = "Report that a node is alive, and renew its leases",
       .detail = "Renews each listed lease, up to one lease term past its task's time limit. That "
                 "limit starts when the lease stops `preparing`, or after an hour at most. A node "
                 "that misses three heartbeats in a row, or one right after the server has "
                 "restarted, is `offline`. It keeps its leases until they expire.",
       .parameters = {kNodeId},
       .body = Body::json("Heartbeat"),
       .success = {.schema = "HeartbeatReply"},
       .handler = put_heartbeat});

  endpoints.define("NodeRegistration",
                   request_schema("", protocol::Registration{.slots = 0, .threads = 0}));
  endpoints.define("Capabilities", request_schema("", protocol::Capabilities{}));
  endpoints.define("SafetyPolicy", request_schema(kSafetyPolicy, protocol::SafetyPolicy{}));
  endpoints.define("Node", node_schema());
  endpoints.define("NodeList", list_schema("Node", "Sorted by id, unless `sort` says otherwise."));
  endpoints.define("DistrustedNode", response_schema("", server::DistrustedNode{}));
  endpoints.define("Departure", response_schema("", protocol::Departure{}));
  endpoints.define("NodeType", Schema::choice(names_of(model::NodeType{})));
  endpoints.define("NodeStatus", Schema::choice(names_of(model::NodeStatus{})));
  endpoints.define("Heartbeat", request_schema("", protocol::Heartbeat{}));
  endpoints.define(
      "Telemetry",
      response_schema("Measurements from the node's machine; unavailable values are null.",
                      protocol::Telemetry{}));
  endpoints.define("HeartbeatReply",
                   response_schema("", protocol::HeartbeatReply{}, Empty::left_out));
}

}  // namespace vcp::rest
