// SPDX-License-Identifier: Apache-2.0
// The responses that describe nodes, and the schemas of the node protocol.
#include "tasks/routes/render.hpp"

#include "rest/member_schemas.hpp"
#include "rest/openapi_schemas.hpp"
#include "results.hpp"

namespace vcp::rest {

namespace {

struct NodeResponse {
  const model::Node& node;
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
  visit(node.health_score(), {.name = "health_score", .greatest = 100});
  visit(node.status(), {.name = "status", .schema = "NodeStatus"});
  visit(node.slots_free(), {.name = "slots_free"});
  visit(node.reputation(), {.name = "reputation", .greatest = 1});
  visit(node.registered_at, {.name = "registered_at"});
  visit(node.last_seen, {.name = "last_seen"});
  visit(node.telemetry, {.name = "telemetry",
                         .help = "From the last heartbeat; null before the first.",
                         .schema = "Telemetry"});
  visit(node.completed, {.name = "completed"});
  visit(node.failed, {.name = "failed"});
  visit(node.disputed, {.name = "disputed"});
  visit(node.valid_in_a_row,
        {.name = "confirmed_in_a_row",
         .help = "Results in a row that other nodes or the coordinator have confirmed. This and "
                 "the three counts above are 0 in responses to the node itself."});
  visit(r.token,
        {.name = "node_token",
         .help = "The node's own token. Only the response to its first registration has it.",
         .empty = Empty::left_out});
}

constexpr std::string_view kSafetyPolicy =
    "The node enters safe mode when it exceeds either of the first two limits or reaches the "
    "third.";

constexpr std::string_view kLease =
    "The right to run one task until the deadline. An input above 64 KiB comes as `input_blob` "
    "instead of `input`. For a `zk_proof` task, `module_id` is the witness generator.";

constexpr std::string_view kProofOrder =
    "The circuit to prove. Includes both files if the node must generate the proof.";

constexpr std::string_view kTrainingOrder =
    "The round to train for. `input_blob` is its model. The node sends the module's output to the "
    "round as an update, which ends the lease; a result of `ok` without an update is 409.";

constexpr std::string_view kReport =
    "How a lease ended. Needs a `node_id` when sent to a task's route, and a `task_id` when sent "
    "to a node's.";

constexpr const char* kTaskResultResponse = R"({
  "type": "object",
  "description": "Always `completed`, or `pending` after `handed_back`.",
  "required": ["task_id", "status"],
  "properties": {
    "task_id": {"$ref": "#/components/schemas/TaskId"},
    "status": {"$ref": "#/components/schemas/TaskStatus"}
  }
})";

constexpr const char* kResultOutcome = R"({
  "description": "The outcome of one line.",
  "oneOf": [
    {
      "type": "object",
      "required": ["index", "task_id", "status"],
      "properties": {
        "index": {"type": "integer", "minimum": 0},
        "task_id": {"$ref": "#/components/schemas/TaskId"},
        "status": {"$ref": "#/components/schemas/TaskStatus"}
      }
    },
    {"$ref": "#/components/schemas/LineProblem"}
  ]
})";

/// Returns the schema of a message from the server to a node. These messages omit empty members.
template <class Message>
std::string message_schema(std::string_view description, const Message& default_value) {
  return response_schema(description, default_value, Empty::left_out);
}

}  // namespace

std::vector<Schema> node_schemas() {
  return {
      {"NodeRegistration", request_schema("", protocol::Registration{.slots = 0, .threads = 0})},
      {"Capabilities", request_schema("", protocol::Capabilities{})},
      {"SafetyPolicy", request_schema(kSafetyPolicy, protocol::SafetyPolicy{})},
      {"Node", response_schema("", NodeResponse{.node = {}})},
      {"NodeList", list_schema("Node", "Sorted by id, unless `sort` says otherwise.")},
      {"Heartbeat", request_schema("", protocol::Heartbeat{})},
      {"Telemetry",
       response_schema("What the node measured on its machine; null for values it does not have.",
                       protocol::Telemetry{})},
      {"HeartbeatReply", message_schema("", protocol::HeartbeatReply{})},
      {"Leases", message_schema("", protocol::Leases{})},
      {"Lease", message_schema(kLease, protocol::Lease{.input_blob = Digest{}})},
      {"ProofOrder", message_schema(kProofOrder, protocol::ProofOrder{})},
      {"TrainingOrder", message_schema(kTrainingOrder, protocol::TrainingOrder{})},
      {"LogParts", request_schema("", protocol::LogParts{})},
      {"FollowedLogs", message_schema("The node's leases whose logs are being followed.",
                                      protocol::FollowedLogs{})},
      {"TaskResultReport", request_schema(kReport, ResultNames{}, protocol::Report{})},
      {"TaskResultAnswer", kTaskResultResponse},
      {"ResultOutcome", kResultOutcome},
      {"NodeType", names_schema(names_of(model::NodeType{}))},
      {"NodeStatus", names_schema(names_of(model::NodeStatus{}))},
  };
}

std::string render_node(const model::Node& node) {
  return protocol::to_json(NodeResponse{.node = node}, Empty::written);
}

}  // namespace vcp::rest
