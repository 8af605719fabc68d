// SPDX-License-Identifier: Apache-2.0
// The two long polls of a node: for leases, and for logs that are being followed.

#include "nodes.hpp"
#include "nodes/node_protocol.hpp"
#include "nodes/on_commit.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr Parameter kMaxLeases{"max", param::Integer{.least = 1, .greatest = 4'096, .fallback = 1},
                               "The maximum number of leases to return."};
constexpr Parameter kPollWait{"wait", param::Seconds{.greatest = 60},
                              "How many seconds to wait if there is nothing yet."};

Async<Handled> post_leases(PollState& api, http::Request& request, Query query) {
  NodeId id = node_in_path(request);
  VCP_CO_TRY(check_acts_for(request.principal, id.value));
  VCP_CO_TRY_ASSIGN(const auto max, query.get(kMaxLeases));
  VCP_CO_TRY_ASSIGN(const auto wait, query.get(kPollWait));

  VCP_CO_TRY_ASSIGN(const auto offers,
                    co_await api.polls.lease(std::move(id), static_cast<std::uint32_t>(max), wait,
                                             request.abandoned));
  if (const Result<> authorized = check_token(api, request.principal); !authorized) {
    server::TakeBackLeases command{offers};
    const Result<> taken = co_await api.coordinator.send(std::move(command));
    static_cast<void>(taken);  // if the command fails, the leases simply expire
    co_return std::unexpected(authorized.error());
  }
  auto inputs = co_await server::read_inputs(api, offers);
  const Time now = api.now();
  protocol::Leases given;
  given.leases.reserve(offers.size());
  for (std::size_t i = 0; i < offers.size(); ++i) {
    const scheduler::Offer& offer = offers[i];
    given.leases.push_back(server::to_lease(offer, now, std::move(inputs[i])));
    given.leases.back().deadline = to_rfc3339(offer.deadline);
  }
  co_return json_response(protocol::to_json(given));
}

Async<Handled> post_logs(PollState& api, http::Request& request, Query query) {
  NodeId id = node_in_path(request);
  VCP_CO_TRY(check_acts_for(request.principal, id.value));
  VCP_CO_TRY_ASSIGN(const auto wait, query.get(kPollWait));
  VCP_CO_TRY_ASSIGN(auto sent, read_body<protocol::LogParts>(request.body));
  if (!api.views.nodes.find(id)) co_return not_found("node");

  protocol::FollowedLogs response;
  response.followed = co_await api.live_logs.exchange(std::move(id), std::move(sent.parts), wait,
                                                      request.abandoned);
  VCP_CO_TRY(check_token(api, request.principal));
  co_return json_response(protocol::to_json(response));
}

constexpr std::string_view kLease =
    "The right to run one task until the deadline. An input above 64 KiB comes as `input_blob` "
    "instead of `input`. For a `zk_proof` task, `module_id` is the witness generator.";

constexpr std::string_view kProofOrder =
    "The circuit to prove. Includes both files if the node must generate the proof.";

constexpr std::string_view kTrainingOrder =
    "The round to train for. `input_blob` is its model. The node sends the module's output to the "
    "round as an update, which ends the lease; a result of `ok` without an update returns 409.";

/// Returns the schema of a message from the server to a node. These messages omit empty members.
template <class Message>
Schema message_schema(std::string_view description, const Message& default_value) {
  return response_schema(description, default_value, Empty::left_out);
}

}  // namespace

void add_lease_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::nodes);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/nodes/{id}/leases",
       .roles = kNodes,
       .summary = "Acquire leases, waiting if there is no work yet",
       .detail = "Returns as soon as there is any work, and never more leases than the node has "
                 "free slots and memory for. A node with the feature `recall` gets leases beyond "
                 "its `threads` only while it has "
                 "just been returning results. While a node holds a lease, it can download "
                 "everything that the lease names by hash from /api/v1/blobs/{hash}/content.",
       .parameters = {kNodeId, kMaxLeases, kPollWait},
       .body = Body::ignored(),
       .success = {.schema = "Leases"},
       .long_poll = true,
       .handler = post_leases});
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/nodes/{id}/logs",
       .roles = kNodes,
       .summary = "Send log output, and get the list of logs being followed",
       .detail = "Optional for nodes. Parts that were not requested are ignored. If none of the "
                 "node's tasks is being followed, the response waits until one is.",
       .parameters = {kNodeId, kPollWait},
       .body = Body::json("LogParts"),
       .success = {.schema = "FollowedLogs"},
       .long_poll = true,
       .handler = post_logs});

  endpoints.define("Leases", message_schema("", protocol::Leases{}));
  protocol::Lease lease{};
  lease.input_blob = Digest{};
  // A run has limits that are derived from its task, and that no submission can give.
  endpoints.define(
      "Lease",
      message_schema(kLease, lease).optional("limits", message_schema("", model::RunLimits{})));
  endpoints.define("ProofOrder", message_schema(kProofOrder, protocol::ProofOrder{}));
  endpoints.define("TrainingOrder", message_schema(kTrainingOrder, protocol::TrainingOrder{}));
  endpoints.define("LogParts", request_schema("", protocol::LogParts{}));
  endpoints.define(
      "FollowedLogs",
      message_schema("The node's leases whose logs are being followed.", protocol::FollowedLogs{}));
}

}  // namespace vcp::rest
