// SPDX-License-Identifier: Apache-2.0
// Collects all schemas and defines the shared ones. Lengths count characters in schemas but bytes
// in the parsers, which is the same for ASCII.
#include "openapi_schemas.hpp"

#include <vector>

namespace vcp::rest {
namespace {

constexpr const char* kProblem = R"({
  "type": "object",
  "description": "A problem as in RFC 9457.",
  "required": ["type", "title", "status", "detail", "error", "message"],
  "properties": {
    "type": {"type": "string", "format": "uri-reference", "examples": ["about:blank"]},
    "title": {"type": "string", "description": "The name of the status."},
    "status": {"type": "integer", "minimum": 400, "maximum": 599},
    "detail": {"type": "string", "description": "What is wrong, in a sentence."},
    "instance": {"type": "string", "description": "The path of the request."},
    "errors": {
      "type": "array",
      "description": "Every invalid field.",
      "items": {
        "type": "object",
        "required": ["pointer", "detail"],
        "properties": {
          "pointer": {
            "type": "string",
            "description": "A JSON pointer into the body, or `?name` for a query parameter."
          },
          "detail": {"type": "string"}
        }
      }
    },
    "error": {"type": "string", "description": "A machine-readable code.", "examples": ["invalid"]},
    "message": {"type": "string", "description": "The same as `detail`, for older clients."},
    "open_round": {
      "type": ["integer", "null"],
      "description": "Only if a job rejects an update with 409: the round that is open."
    }
  }
})";

constexpr const char* kTaskId = R"({"type": "string", "format": "uuid"})";

constexpr const char* kNodeId =
    R"({"type": "string", "minLength": 1, "maxLength": 64, "pattern": "^[A-Za-z0-9_-]+$"})";

constexpr const char* kOwner =
    R"({"type": "string", "minLength": 1, "maxLength": 64, "pattern": "^[a-z0-9_-]+$"})";

constexpr const char* kEpoch = R"({
  "type": "integer",
  "minimum": 0,
  "maximum": 4611686018427387904,
  "description": "The fencing token of a lease. No two leases have the same epoch."
})";

constexpr const char* kDigest = R"({
  "type": "string",
  "pattern": "^sha256:[0-9a-f]{64}$",
  "description": "The SHA-256 of the content."
})";

constexpr const char* kBase64 = R"({
  "type": "string",
  "contentEncoding": "base64",
  "description": "The standard alphabet, padded (RFC 4648, section 4)."
})";

constexpr const char* kTime = R"({
  "type": "string",
  "format": "date-time",
  "description": "RFC 3339 in UTC with milliseconds.",
  "examples": ["2026-01-31T09:30:00.250Z"]
})";

constexpr const char* kNextCursor = R"({
  "type": ["string", "null"],
  "description": "The `cursor` of the next page; null on the last one."
})";

std::vector<Schema> common_schemas() {
  return {{"Problem", kProblem}, {"TaskId", kTaskId}, {"NodeId", kNodeId},
          {"Owner", kOwner},     {"Epoch", kEpoch},   {"Digest", kDigest},
          {"Base64", kBase64},   {"Time", kTime},     {"NextCursor", kNextCursor}};
}

}  // namespace

std::span<const Schema> schemas() {
  static const std::vector<Schema> all = [] {
    std::vector<Schema> joined{explanation_schema()};
    for (auto& part :
         {task_schemas(), task_response_schemas(), set_schemas(), node_schemas(), token_schemas(),
          usage_schemas(), blob_schemas(), deletion_schemas(), system_schemas(), common_schemas(),
          circuit_schemas(), proof_schemas(), fl_schemas()}) {
      joined.insert(joined.end(), part.begin(), part.end());
    }
    return joined;
  }();
  return all;
}

}  // namespace vcp::rest
