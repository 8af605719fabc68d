// SPDX-License-Identifier: Apache-2.0

#include <algorithm>

#include "nodes.hpp"
#include "rest/openapi/member_schemas.hpp"

namespace vcp::rest {

namespace {

struct NodeResponse {
  const model::Node& node;
  std::string_view release = {};
  std::string_view token = {};  ///< used only for the schema; post_node adds the real token
};

template <class Visitor>
void describe(Visitor& visit, const NodeResponse& r) {
  const model::Node& node = r.node;
  const model::Registration& registered = node.registration;
  const model::SafetyPolicy& policy = registered.safety_policy;
  visit(registered.id, {.name = "node_id"});
  visit(registered.owner, {.name = "owner", .schema = "Owner"});
  visit(registered.region, {.name = "region"});
  visit(registered.type, {.name = "node_type", .schema = "NodeType"});
  visit(registered.capabilities, {.name = "capabilities", .schema = "Capabilities"});
  visit(registered.slots, {.name = "slots"});
  visit(registered.threads, {.name = "threads"});
  visit(registered.labels, {.name = "labels"});
  visit(protocol::SafetyPolicy{.max_temperature_c = policy.max_temperature_c,
                               .max_latency_ms = policy.max_latency_ms,
                               .max_consecutive_errors = policy.max_consecutive_errors},
        {.name = "safety_policy", .schema = "SafetyPolicy"});
  visit(registered.engine,
        {.name = "engine", .help = "The name of its sandbox; empty if unknown."});
  const std::uint32_t rules = model::rules_of(registered.engine).version;
  visit(rules != 0 ? std::optional(rules) : std::nullopt,
        {.name = "rules",
         .help = "The version of its sandbox's rules; null for releases up to 0.2.0. Runs under "
                 "the same rules must match exactly, including their gas."});
  visit(node.health_score(), {.name = "health_score", .greatest = 100});
  visit(node.status(), {.name = "status", .schema = "NodeStatus"});
  visit(node.slots_free(), {.name = "slots_free"});
  visit(node.leases, {.name = "leases", .help = "How many tasks it holds."});
  visit(std::min(node.leases, registered.threads),
        {.name = "running",
         .help = "How many of those have one of its `threads`; the others wait for one."});
  visit(node.reputation(), {.name = "reputation", .greatest = 1});
  visit(node.registered_at, {.name = "registered_at"});
  visit(node.last_seen, {.name = "last_seen"});
  visit(node.telemetry, {.name = "telemetry",
                         .help = "From the last heartbeat; null before the first.",
                         .schema = "Telemetry"});
  visit(node.completed, {.name = "completed"});
  visit(node.failed, {.name = "failed"});
  visit(node.disputed, {.name = "disputed"});
  visit(node.doubted,
        {.name = "doubted",
         .help = "Results that a check contradicted, but that a difference in rules may explain."});
  visit(node.valid_in_a_row,
        {.name = "confirmed_in_a_row",
         .help = "Consecutive results that other nodes or the coordinator have confirmed. This and "
                 "the four counts above are 0 in responses to the node itself."});
  visit(node.offences(), {.name = "offences",
                          .help = "Its contradicted results, and those that it shares with nodes "
                                  "of the same token or invitation."});
  visit(node.probation_left(), {.name = "probation_left",
                                .help = "How many more confirmed results it needs before its word "
                                        "counts again; 0 unless it is on probation."});
  visit(node.caught_at != Time() ? std::optional(node.caught_at) : std::nullopt,
        {.name = "caught_at",
         .help = "When a check last contradicted it; null if none has, or only under a release up "
                 "to 0.3.0."});
  visit(node.share(),
        {.name = "share",
         .help = "Its weight in the draws for quorums; 1 for a newcomer. In responses to the node "
                 "itself, this and the three members above are those of a newcomer."});
  visit(registered.ephemeral, {.name = "ephemeral",
                               .help = "Present if the node is removed when it leaves or is lost.",
                               .empty = Empty::left_out});
  visit(registered.host,
        {.name = "host", .help = "Present if it has declared its host.", .empty = Empty::left_out});
  visit(node.ends_at, {.name = "ends_at",
                       .help = "Present if it has declared when it will end.",
                       .empty = Empty::left_out});
  visit(r.release,
        {.name = "release",
         .help = "The release that it names in `User-Agent`, as in `ambient-vcp/0.6.0`. Absent for "
                 "older nodes and browser tabs, in the response to a registration, and from a "
                 "restart of the server until the node's next heartbeat.",
         .empty = Empty::left_out});
  visit(r.token,
        {.name = "node_token",
         .help = "The node's own token. Only the response to its first registration has it.",
         .empty = Empty::left_out});
}

}  // namespace

std::string render_node(const model::Node& node, std::string_view release) {
  return protocol::to_json(NodeResponse{.node = node, .release = release}, Empty::written);
}

Schema node_schema() { return response_schema("", NodeResponse{.node = {}}); }

}  // namespace vcp::rest
