// SPDX-License-Identifier: Apache-2.0
// Schemas of tasks and their inputs. The literal ones describe responses that are assembled from
// strings or have several forms.
#include "rest/member_schemas.hpp"
#include "rest/openapi_schemas.hpp"
#include "submission.hpp"

namespace vcp::rest {
namespace {

constexpr std::string_view kTaskSubmission =
    "Has one of `module_id`, `module`, `wasm_module` and `circuit_id`, and at most one of "
    "`inputs`, `input` "
    "and `input_blob`. `args`, `argv` and `env` may have 1024 entries and 64 KiB together.";

constexpr std::string_view kVerification =
    "How the result is verified. `none`: accept the result of any node. `quorum`: accept the "
    "result that several nodes agree on. `recheck`: the coordinator runs the task again. `auto`: "
    "the cheapest of these for which the probability of a wrong result is at most `max_wrong`. "
    "`proof`: require a zero-knowledge proof.";

constexpr const char* kSubmissionOutcome = R"({
  "description": "The outcome of one line.",
  "oneOf": [
    {
      "type": "object",
      "required": ["index", "task_id"],
      "properties": {
        "index": {"type": "integer", "minimum": 0},
        "task_id": {"$ref": "#/components/schemas/TaskId"}
      }
    },
    {"$ref": "#/components/schemas/LineProblem"}
  ]
})";

constexpr const char* kReceipt = R"({
  "type": "object",
  "required": ["receipt", "leaf_index", "tree_size", "inclusion_proof", "checkpoint"],
  "properties": {
    "receipt": {
      "type": "object",
      "description": "Its SHA-256, in the canonical form of RFC 8785, is the entry in the log."
    },
    "leaf_index": {"type": "integer", "minimum": 0},
    "tree_size": {"type": "integer", "minimum": 1},
    "inclusion_proof": {
      "type": "array",
      "description": "Hashes from the leaf upwards, as in RFC 9162.",
      "items": {"type": "string", "contentEncoding": "base64"}
    },
    "checkpoint": {"type": "string", "description": "A signed note with the head of the tree."}
  }
})";

constexpr const char* kModule = R"({
  "type": "object",
  "required": ["module_id", "size", "created_at", "abi", "exports", "functions", "imports"],
  "properties": {
    "module_id": {"$ref": "#/components/schemas/Digest"},
    "size": {"type": "integer", "minimum": 1, "description": "The size of the binary in bytes."},
    "created_at": {"$ref": "#/components/schemas/Time"},
    "name": {"type": "string", "description": "The name it was given, if any."},
    "abi": {
      "type": "string",
      "enum": ["wasi-command", "reactor", "scalar"],
      "description": "How tasks call the module."
    },
    "exports": {"type": "array", "items": {"type": "string"}},
    "functions": {
      "type": "object",
      "description": "The signatures of the exported functions.",
      "additionalProperties": {"type": "string"},
      "examples": [{"add": "(i32, i32) -> i32"}]
    },
    "imports": {
      "type": "array",
      "items": {"type": "string"},
      "examples": [["wasi_snapshot_preview1.fd_write"]]
    }
  }
})";

constexpr const char* kLineProblem = R"({
  "type": "object",
  "required": ["index", "problem"],
  "properties": {
    "index": {"type": "integer", "minimum": 0},
    "problem": {"$ref": "#/components/schemas/Problem"}
  }
})";

constexpr const char* kCancelledTasks = R"({
  "type": "object",
  "required": ["cancelled"],
  "properties": {
    "cancelled": {"type": "array", "items": {"type": "string", "format": "uuid"}}
  }
})";

}  // namespace

std::vector<Schema> task_schemas() {
  return {
      {"TaskSubmission", request_schema(kTaskSubmission, model::TaskSpec{}, Sources{})},
      {"Requirements",
       request_schema("Which nodes may run the task, and for how long.", model::Requirements{})},
      {"TaskLimits", request_schema("", model::Limits{})},
      {"Verification", request_schema(kVerification, model::Verification{})},
      {"TaskList", list_schema("TaskInfo", "Newest first.")},
      {"TaskFileList", list_schema("TaskFile", "Sorted by path.")},
      {"SubmissionOutcome", kSubmissionOutcome},
      {"CancelledTasks", kCancelledTasks},
      {"Receipt", kReceipt},
      {"Module", kModule},
      {"ModuleList", list_schema("Module", "By owner and hash.")},
      {"Blob", response_schema("", server::Blob{})},
      {"LineProblem", kLineProblem},
      {"TaskType", names_schema(names_of(model::TaskType{}))},
      {"TaskStatus", names_schema(names_of(model::TaskStatus{}))},
      {"FailureReason", names_schema(names_of(RunStatus{}).subspan(1))},
  };
}

}  // namespace vcp::rest
