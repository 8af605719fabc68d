// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/model/protocol/content.hpp"
#include "vcp/model/protocol/invitation.hpp"
#include "vcp/node/lease.hpp"

/// JSON encoding and decoding for the REST endpoints that nodes use.
namespace vcp::node::wire {

[[nodiscard]] std::string registration_body(const Registration& registration);

/// The response to a registration.
struct Registered {
  std::string node_id;
  std::string token;       ///< empty if no new token was issued
  bool was_known = false;  ///< the request had the node's own token; not part of the body
};
[[nodiscard]] Result<Registered> parse_registered(std::string_view body);

/// These encode the requests and parse the responses with which a machine joins and leaves.
[[nodiscard]] std::string invitation_body(const std::string& secret);
[[nodiscard]] Result<protocol::InvitationTerms> parse_invitation_terms(std::string_view body);
[[nodiscard]] std::string redemption_body(const std::string& secret,
                                          const Registration& registration);
[[nodiscard]] Result<protocol::Departure> parse_departure(std::string_view body);

/// Returns the body of a heartbeat. `plain` omits the members that coordinators of release 0.1.0
/// reject as unknown.
[[nodiscard]] std::string heartbeat_body(const Heartbeat& beat, bool plain = false);
[[nodiscard]] Result<HeartbeatReply> parse_heartbeat_reply(std::string_view body);

[[nodiscard]] Result<std::vector<Lease>> parse_leases(std::string_view body);
[[nodiscard]] Result<protocol::ContentLocation> parse_location(std::string_view body);

/// These two encode the request and parse the response of POST /nodes/{id}/logs.
[[nodiscard]] std::string logs_body(std::vector<LogPart> parts);
[[nodiscard]] Result<std::vector<FollowedLog>> parse_followed_logs(std::string_view body);

/// Returns the body of POST /tasks/{id}/result.
[[nodiscard]] std::string result_body(std::string_view node_id, const Report& report);

/// Returns the body of POST /nodes/{id}/results, with one result per line.
[[nodiscard]] std::string results_body(std::string_view node_id, std::span<const Report> reports);

/// Parses the response to POST /nodes/{id}/results, which has one outcome per line.
[[nodiscard]] Result<std::vector<Settlement>> parse_settlements(std::string_view body);

/// Parses the response to a single result that was accepted.
[[nodiscard]] Result<Settlement> parse_settled_task(std::string_view body);

/// Maps the error for a single result to a settlement. Returns the error itself if the result must
/// be sent again.
[[nodiscard]] Result<Settlement> to_settlement(const Error& error);

}  // namespace vcp::node::wire
