// SPDX-License-Identifier: Apache-2.0
// Renders the route table as an OpenAPI 3.1 document. Each operation is derived from the properties
// of its route, so that the document cannot disagree with the server.
#include "openapi.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>

#include "openapi_schemas.hpp"
#include "routes.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/version.hpp"

namespace vcp::rest {

using http::Method;
using http::Role;
using http::Route;
using json::Writer;

namespace {

constexpr std::string_view kDescription =
    "Submit WebAssembly tasks to a mesh of nodes and read their results. Errors are "
    "`application/problem+json` (RFC 9457) and list every invalid field. Every GET route also "
    "answers HEAD. Every response has an `X-Request-Id`.";

constexpr std::string_view kJsonLines = "application/x-ndjson";
constexpr std::string_view kSafetensors = "application/vnd.safetensors";
constexpr std::string_view kEvents = "text/event-stream";

constexpr std::array kRoles{Role::admin, Role::submitter, Role::reader,
                            Role::join,  Role::node,      Role::fl_client};

struct Tag {
  std::string_view name;
  std::string_view description;
};

constexpr std::array kTags{
    Tag{"Tasks", "Submit programs with their input, wait for them, and read their results."},
    Tag{"Sets", "Groups of tasks to follow, cancel and retry together."},
    Tag{"Modules",
        "WebAssembly modules, identified by their SHA-256. Another owner sees a module only after "
        "uploading the same bytes."},
    Tag{"Blobs", "Large inputs and files for tasks, identified by their SHA-256."},
    Tag{"Proofs",
        "Zero-knowledge proofs, and the circuits they are verified against: Groth16 keys over "
        "BN254, and programs for a zkVM."},
    Tag{"Federated learning",
        "Models that many clients train together, each on its own local data."},
    Tag{"Nodes",
        "The machines that run tasks, and the routes they call: heartbeats, leases, results."},
    Tag{"Log", "The public transparency log of receipts, in the layout of C2SP tlog-tiles."},
    Tag{"Tokens", "Access to this API."},
    Tag{"System", "Health, statistics, events and this reference."},
};

/// The documentation of a parameter. `tag` is empty if it applies to the routes of every tag.
struct Parameter {
  std::string_view name;
  std::string_view tag;
  std::string_view description;
  std::string_view schema;
};

constexpr std::array kQueryParameters{
    Parameter{"limit", "",
              "The maximum number of items per page. A page also ends at 4 MiB, so it can have "
              "fewer items, or none, and still be followed by another.",
              R"({"type":"integer","minimum":1,"maximum":1000,"default":100})"},
    Parameter{"cursor", "", "The `next_cursor` of the previous page.", R"({"type":"string"})"},
    Parameter{"wait", "Nodes", "How many seconds to wait if there is nothing yet.",
              R"({"type":"number","minimum":0,"maximum":60,"default":0})"},
    Parameter{"wait", "Tasks", "How many seconds to wait for the task to end.",
              R"({"type":"number","minimum":0,"maximum":3600,"default":0})"},
    Parameter{"wait", "Sets", "How many seconds to wait for the set to end.",
              R"({"type":"number","minimum":0,"maximum":3600,"default":0})"},
    Parameter{"from", "", "The byte offset in the log to start from.",
              R"({"type":"integer","minimum":0,"maximum":65536,"default":0})"},
    Parameter{"for", "", "Seconds after which the stream ends even if the task has not.",
              R"({"type":"integer","minimum":0,"maximum":2592000,"default":2592000})"},
    Parameter{"max", "", "The maximum number of leases to return.",
              R"({"type":"integer","minimum":1,"maximum":4096,"default":1})"},
    Parameter{"status", "Nodes", "Only nodes in this state.",
              R"({"$ref":"#/components/schemas/NodeStatus"})"},
    Parameter{"status", "Tasks", "Only tasks in this state.",
              R"({"$ref":"#/components/schemas/TaskStatus"})"},
    Parameter{"status", "Sets", "Only tasks in this state.",
              R"({"$ref":"#/components/schemas/TaskStatus"})"},
    Parameter{"region", "", "Only nodes in this region.", R"({"type":"string"})"},
    Parameter{"type", "", "Only nodes of this type.",
              R"({"$ref":"#/components/schemas/NodeType"})"},
    Parameter{"sort", "", "By id, or with the least healthy or the busiest nodes first.",
              R"({"type":"string","enum":["node_id","health","load"],"default":"node_id"})"},
    Parameter{"task_type", "", "Only tasks of this type.",
              R"({"$ref":"#/components/schemas/TaskType"})"},
    Parameter{"module_id", "", "Only tasks of this module.",
              R"({"$ref":"#/components/schemas/Digest"})"},
    Parameter{"name", "Modules", "A name to submit tasks with, in place of the id.",
              R"({"type":"string","pattern":"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"})"},
    Parameter{"replace", "Proofs",
              "Whether to accept the file even though the circuit's manifest names a different "
              "one. Upload the matching manifest next.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"replace", "", "Whether the module gets the name even if another one has it.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"witnessed", "Tasks",
              "Whether to use the checkpoint with the most cosignatures that covers the receipt, "
              "instead of the latest. Does not wait for witnesses, so there may be none yet.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{
        "witnessed", "Log",
        "Whether to return the latest checkpoint that all responding witnesses have cosigned.",
        R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"given", "",
              "Whether to use the task's input files instead of its output files. A segment's "
              "input files include the state that it started from; 409 if that has been deleted.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"name", "Sets", "Only sets with this name.", R"({"type":"string","minLength":1})"},
    Parameter{"name", "", "Only tasks with this name.", R"({"type":"string","minLength":1})"},
    Parameter{"tag", "", "Only tasks with this tag, as KEY=VALUE. Repeat it to require several.",
              R"({"type":"array","items":{"type":"string","pattern":"^[^=]+="}})"},
    Parameter{"state", "", "Only jobs in this state.",
              R"({"$ref":"#/components/schemas/FlState"})"},
    Parameter{"round", "", "Return the model that this round trains from, instead of the newest.",
              R"({"type":"integer","minimum":1})"},
    Parameter{
        "client_id", "",
        "The client that sends the update. Not needed with the token of an FL client or a node.",
        R"({"type":"string","minLength":1,"maxLength":64,"pattern":"^[A-Za-z0-9_.-]+$"})"},
    Parameter{"num_samples", "",
              "How many samples the client trained on. Required here or in the file's metadata.",
              R"({"type":"integer","minimum":1,"maximum":9007199254740992})"},
    Parameter{"kind", "",
              "Whether the file has the client's model, or its difference from the round's.",
              R"({"type":"string","enum":["weights","delta"],"default":"weights"})"},
    Parameter{"types", "",
              "Only events of these types, separated by commas: `task`, `node`, `round`.",
              R"({"type":"string","examples":["task,node"]})"},
    Parameter{"ids", "",
              "Up to 200 task ids, separated by commas. Unknown ones are left out. Only `cursor` "
              "can be combined with this.",
              R"({"type":"string"})"},
    Parameter{"all", "", "Must be true to delete without a filter.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{
        "owner", "",
        "For administrators: the owner whose resources to delete. By default, the caller's owner.",
        R"({"$ref":"#/components/schemas/Owner"})"},
    Parameter{"ended_before", "", "Only those that ended before this time.",
              R"({"type":"string","format":"date-time"})"},
    Parameter{"which", "",
              "Required. `orphaned`: the blobs whose tasks have all been deleted. `unused`: also "
              "those that no task has used since their upload, which a submission may be about to "
              "use.",
              R"({"type":"string","enum":["orphaned","unused"]})"},
    Parameter{"used_before", "", "Only blobs that were last uploaded or used before this time.",
              R"({"type":"string","format":"date-time"})"},
    Parameter{"own", "", "For administrators: whether to ignore the modules of other owners.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"renew", "",
              "Whether to find only the caller's own blob and mark it as just uploaded, so that it "
              "is kept for an upcoming submission. Not allowed for readers.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"dry_run", "", "Whether to count the blobs without deleting them.",
              R"({"type":"string","enum":["true","false"],"default":"false"})"},
    Parameter{"created_after", "", "Only tasks created after this time.",
              R"({"type":"string","format":"date-time"})"},
    Parameter{"created_before", "", "Only tasks created before this time.",
              R"({"type":"string","format":"date-time"})"},
};

/// Path parameters, keyed by the path segment that precedes them.
constexpr std::array kPathParameters{
    Parameter{"tasks", "", "The task's id.", R"({"$ref":"#/components/schemas/TaskId"})"},
    Parameter{"files", "", "The file's path, relative to `/out`.", R"({"type":"string"})"},
    Parameter{"sets", "", "The set's id.", R"({"type":"string","format":"uuid"})"},
    Parameter{"nodes", "", "The node's id.", R"({"$ref":"#/components/schemas/NodeId"})"},
    Parameter{"modules", "", "The module's id or name.", R"({"type":"string"})"},
    Parameter{"blobs", "", "The blob's id.", R"({"$ref":"#/components/schemas/Digest"})"},
    Parameter{"circuits", "", "The circuit's id.", R"({"$ref":"#/components/schemas/Digest"})"},
    Parameter{"proofs", "", "The proof's id.", R"({"$ref":"#/components/schemas/Digest"})"},
    Parameter{"jobs", "", "The job's id.", R"({"type":"string","format":"uuid"})"},
    Parameter{"rounds", "", "The round's number.", R"({"type":"integer","minimum":1})"},
    Parameter{"tokens", "", "The token's id.", R"({"type":"string","format":"uuid"})"},
    Parameter{"ended", "", "Which of the earlier logs; 0 is the oldest.",
              R"({"type":"integer","minimum":0})"},
    Parameter{"tile", "",
              "LEVEL/INDEX for a tile or entries/INDEX for a bundle of entries, followed by "
              ".p/WIDTH if it is partial.",
              R"({"type":"string","examples":["0/x001/234.p/56"]})"},
};

constexpr Parameter kIdempotencyKey{"Idempotency-Key", "",
                                    "Makes it safe to repeat the request: for 24 hours, the same "
                                    "key and body return the original response.",
                                    R"({"type":"string","minLength":1,"maxLength":255})"};
constexpr Parameter kIfNoneMatch{
    "If-None-Match", "",
    "The `ETag` of an earlier response. Returns 304 if nothing has changed since.",
    R"({"type":"string"})"};
constexpr Parameter kIfMatch{
    "If-Match", "",
    "The `ETag` that the resource must still have. Otherwise returns 412 and changes nothing.",
    R"({"type":"string"})"};
constexpr Parameter kLastEventId{"Last-Event-ID", "", "Continue after the event with this id.",
                                 R"({"type":"string","pattern":"^[0-9]+$"})"};
constexpr Parameter kRange{"Range", "", "A single range of bytes (RFC 9110, section 14).",
                           R"({"type":"string","examples":["bytes=0-1023"]})"};

struct Status {
  unsigned number;
  std::string_view name;
  std::string_view description;
  std::string_view header = {};
};

/// The problem responses that routes may return, with their names in `components`.
constexpr std::array kProblems{
    Status{400, "Malformed", "Invalid JSON or UTF-8, or a duplicate member."},
    Status{401, "Unauthenticated", "The token is missing, invalid or expired.", "WWW-Authenticate"},
    Status{403, "Forbidden", "The token's role does not allow this."},
    Status{404, "NotFound", "The resource does not exist, or belongs to another owner."},
    Status{408, "TimedOut", "The request arrived too slowly."},
    Status{409, "Conflict", "The current state does not allow this. `detail` says why."},
    Status{412, "PreconditionFailed",
           "`If-Match` or another precondition failed. Nothing was changed."},
    Status{413, "TooLarge", "The body exceeds its size limit."},
    Status{415, "UnsupportedType",
           "The media type is not supported, or the body has a `Content-Encoding`."},
    Status{416, "RangeNotSatisfiable", "The range is outside the content.", "Content-Range"},
    Status{422, "Invalid", "Well-formed, but invalid. `errors` lists every invalid field."},
    Status{429, "RateLimited", "Too many requests, or this owner has reached a limit.",
           "Retry-After"},
    Status{503, "Unavailable", "The server is busy or shutting down, or its store has failed.",
           "Retry-After"},
    Status{507, "NoSpace",
           "The disk is full, or this owner has reached its storage limit. Nothing was stored."},
};

/// The response for problems that any request can have, such as a long header or an internal error.
constexpr Status kAnyProblem{0, "Problem", "Any other problem."};

constexpr std::string_view kSecuritySchemes = R"({
  "bearer": {
    "type": "http",
    "scheme": "bearer",
    "description": "A token from POST /api/v1/tokens. Each operation lists the roles that may call it."
  }
})";

constexpr std::string_view kHeaders = R"({
  "Location": {"description": "The path of the new resource.", "schema": {"type": "string"}},
  "Link": {"description": "The next page, with `rel=\"next\"`.", "schema": {"type": "string"}},
  "ETag": {"description": "Changes whenever the content does.", "schema": {"type": "string"}},
  "Retry-After": {"description": "How many seconds to wait before trying again.", "schema": {"type": "integer", "minimum": 0}},
  "WWW-Authenticate": {"description": "The authentication scheme: Bearer.", "schema": {"type": "string"}},
  "Content-Range": {"description": "The returned range and the total size.", "schema": {"type": "string"}}
})";

// --- Facts derived from a route

bool contains(const auto& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

bool is_public(const Route& route) { return route.roles.contains(Role::none); }

bool is_stream(const Route& route) { return std::holds_alternative<http::Stream>(route.handler); }

bool takes_lines(const Route& route) { return contains(route.media_types, kJsonLines); }

/// Returns whether the route expects a body. Some allow one only so that clients can send it empty.
bool takes_body(const Route& route) {
  return route.body_limit > 0 && (!route.media_types.empty() || is_stream(route));
}

/// Returns whether the route creates resources. A batch does, even though its status is 200.
bool creates(const Route& route) {
  return route.method == Method::post &&
         (route.success_status == 201 || route.success_status == 202 ||
          route.request_schema == "TaskSubmission");
}

/// Returns whether the route responds with 200 if its resource already exists. This applies to
/// resources that are identified by their content or by an id that the client chooses.
bool may_exist_already(const Route& route) {
  constexpr std::array<std::string_view, 5> kNamed{"Node", "Module", "Blob", "Circuit", "FlUpdate"};
  const bool made = route.success_status == 201 || route.success_status == 202;
  return made && contains(kNamed, route.response_schema);
}

bool serves_events(const Route& route) { return route.pattern.ends_with("/events"); }

bool serves_backup(const Route& route) { return route.pattern.ends_with("/backup"); }

bool serves_archive(const Route& route) {
  return serves_backup(route) || route.pattern.ends_with(".tar");
}

/// Returns whether the route streams stored content, which supports ranges and ETags.
bool serves_content(const Route& route) {
  return route.method == Method::get && is_stream(route) && !serves_events(route) &&
         !serves_archive(route);
}

bool is_list(const Route& route) { return contains(route.query, "cursor"); }

/// Returns whether the route's text mentions `status`. This is how a route declares a status that
/// cannot be derived from its properties.
bool mentions(const Route& route, unsigned status) {
  const std::string text = std::to_string(status);
  return route.summary.contains(text) || route.detail.contains(text);
}

bool may_return(const Route& route, unsigned status) {
  const bool has_path_parameter = route.pattern.contains('{');
  switch (status) {
    case 400:
      return takes_body(route) || has_path_parameter;
    case 401:
    case 403:
      return !is_public(route);
    case 404:
      return has_path_parameter;
    case 408:
    case 413:
    case 415:
      return takes_body(route);
    case 409:
      return creates(route) || mentions(route, status);
    case 412:
      return route.method != Method::get || route.etag || serves_content(route);
    case 416:
      return serves_content(route);
    case 422:
      return takes_body(route) || !route.query.empty() || mentions(route, status);
    default:
      return true;
  }
}

std::string_view operation_name(Method method) {
  switch (method) {
    case Method::get:
      return "get";
    case Method::post:
      return "post";
    case Method::put:
      return "put";
    case Method::del:
      return "delete";
    default:
      return "options";
  }
}

/// Converts a route pattern to an OpenAPI path, in which a parameter cannot span several segments.
std::string openapi_path(std::string_view pattern) {
  std::string path(pattern);
  if (const std::size_t rest = path.find("...}"); rest != path.npos) path.erase(rest, 3);
  return path;
}

/// Returns the operation id, such as "post_nodes_id_drain" for POST /api/v1/nodes/{id}/drain.
std::string operation_id(const Route& route) {
  constexpr std::string_view kBase = "/api/v1";
  std::string_view path = route.pattern;
  if (path.starts_with(kBase)) path.remove_prefix(kBase.size());
  std::string id(operation_name(route.method));
  for (const char c : path) {
    if (c == '/' || c == '.') id.push_back('_');
    if (c != '/' && c != '.' && c != '{' && c != '}') id.push_back(c);
  }
  return id;
}

/// Returns the media type of the route's successful response.
std::string_view content_type(const Route& route) {
  if (takes_lines(route)) return kJsonLines;
  if (serves_events(route)) return kEvents;
  if (!route.response_schema.empty()) return "application/json";
  if (route.pattern == "/openapi.json") return "application/json";
  if (route.pattern == "/metrics" || route.pattern.ends_with("/checkpoint") ||
      route.pattern.ends_with("/key")) {
    return "text/plain";
  }
  if (serves_archive(route)) return "application/x-tar";
  if (route.pattern == "/docs") return "text/html";
  if (route.pattern.ends_with("/model")) return kSafetensors;
  if (route.pattern.ends_with("/modules/{id}/content") ||
      route.pattern.ends_with("/witness-generator")) {
    return "application/wasm";
  }
  return kBytes;
}

/// Formats a size such as "16 MiB", or in bytes if it is not a whole number of MiB.
std::string size_text(std::uint64_t bytes) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  if (bytes % kMebibyte != 0) return fmt::format("{} bytes", bytes);
  return fmt::format("{} MiB", bytes / kMebibyte);
}

std::string_view success_description(unsigned status) {
  switch (status) {
    case 201:
      return "Created and on disk.";
    case 202:
      return "Accepted and on disk.";
    case 204:
      return "Done.";
    default:
      return "Success.";
  }
}

// --- The parts of an operation

std::string reference(std::string_view section, std::string_view name) {
  return fmt::format("#/components/{}/{}", section, name);
}

void write_reference(Writer& writer, std::string_view section, std::string_view name) {
  writer.begin_object().member("$ref", reference(section, name)).end_object();
}

void write_header(Writer& writer, std::string_view name) {
  write_reference(writer.key(name), "headers", name);
}

void write_parameter(Writer& writer, std::string_view in, std::string_view name,
                     const Parameter& parameter) {
  writer.begin_object().member("name", name).member("in", in);
  if (in == "path") writer.member("required", true);
  writer.member("description", parameter.description).key("schema").raw(parameter.schema);
  writer.end_object();
}

/// Returns the row for a parameter name and tag, or a generic string parameter if there is none.
const Parameter& find_parameter(std::span<const Parameter> rows, std::string_view name,
                                std::string_view tag) {
  static constexpr Parameter kOther{"", "", "", R"({"type":"string"})"};
  const auto found = std::ranges::find_if(rows, [&](const Parameter& row) {
    return row.name == name && (row.tag.empty() || row.tag == tag);
  });
  return found == rows.end() ? kOther : *found;
}

void write_path_parameters(Writer& writer, std::string_view pattern) {
  std::string_view before;
  while (!pattern.empty()) {
    pattern.remove_prefix(1);
    const std::string_view segment = pattern.substr(0, pattern.find('/'));
    if (segment.starts_with('{')) {
      const std::string_view name = segment.substr(1, segment.find_first_of(".}") - 1);
      write_parameter(writer, "path", name, find_parameter(kPathParameters, before, ""));
    }
    before = segment;
    pattern.remove_prefix(segment.size());
  }
}

void write_parameters(Writer& writer, const Route& route) {
  writer.key("parameters").begin_array();
  write_path_parameters(writer, route.pattern);
  for (const std::string_view name : route.query) {
    write_parameter(writer, "query", name, find_parameter(kQueryParameters, name, route.tag));
  }
  const auto header = [&](const Parameter& parameter) {
    write_parameter(writer, "header", parameter.name, parameter);
  };
  if (creates(route)) header(kIdempotencyKey);
  if (route.etag || serves_content(route)) header(kIfNoneMatch);
  if (route.method == Method::del || route.method == Method::put) header(kIfMatch);
  if (serves_content(route)) header(kRange);
  if (serves_events(route)) header(kLastEventId);
  writer.end_array();
}

/// Writes one entry of a `content` object. For newline-delimited JSON, the schema describes one
/// line. Types other than JSON are described as plain strings.
void write_media_type(Writer& writer, std::string_view type, std::string_view schema) {
  writer.key(type).begin_object().key("schema").begin_object();
  if (type == kJsonLines || type.ends_with("json")) {
    if (schema.empty()) writer.member("type", "object");
    if (!schema.empty()) writer.member("$ref", reference("schemas", schema));
    if (type == kJsonLines) writer.member("description", "One such object per line.");
  } else {
    writer.member("type", "string");
    if (!type.starts_with("text/")) writer.member("format", "binary");
  }
  writer.end_object().end_object();
}

void write_request_body(Writer& writer, const Route& route) {
  writer.key("requestBody")
      .begin_object()
      .member("description", "At most " + size_text(route.body_limit) + ".")
      .member("required", true)
      .key("content")
      .begin_object();
  if (route.media_types.empty()) write_media_type(writer, kBytes, route.request_schema);
  for (const std::string_view type : route.media_types) {
    write_media_type(writer, type, route.request_schema);
  }
  writer.end_object().end_object();
}

void write_success(Writer& writer, const Route& route, unsigned status) {
  writer.key(std::to_string(status))
      .begin_object()
      .member("description",
              status == route.success_status ? success_description(status) : "It already exists.");
  writer.key("headers").begin_object();
  if (status == 201) write_header(writer, "Location");
  if (is_list(route)) write_header(writer, "Link");
  if (route.etag || serves_content(route)) write_header(writer, "ETag");
  writer.end_object();
  if (status != 204) {
    writer.key("content").begin_object();
    write_media_type(writer, content_type(route), route.response_schema);
    writer.end_object();
  }
  writer.end_object();
}

void write_range(Writer& writer, const Route& route) {
  writer.key("206").begin_object().member("description", "The requested range.");
  writer.key("headers").begin_object();
  write_header(writer, "Content-Range");
  writer.end_object();
  writer.key("content").begin_object();
  write_media_type(writer, content_type(route), "");
  writer.end_object().end_object();
}

void write_responses(Writer& writer, const Route& route) {
  writer.key("responses").begin_object();
  if (may_exist_already(route)) write_success(writer, route, 200);
  write_success(writer, route, route.success_status);
  if (serves_content(route)) write_range(writer, route);
  if (route.etag || serves_content(route)) {
    writer.key("304").begin_object().member("description", "Nothing has changed.").end_object();
  }
  for (const Status& problem : kProblems) {
    if (!may_return(route, problem.number)) continue;
    write_reference(writer.key(std::to_string(problem.number)), "responses", problem.name);
  }
  write_reference(writer.key("default"), "responses", "Problem");
  writer.end_object();
}

/// Writes one alternative security requirement for each role that may call the route.
void write_security(Writer& writer, const Route& route) {
  writer.key("security").begin_array();
  for (const Role role : kRoles) {
    if (is_public(route) || !route.roles.contains(role)) continue;
    writer.begin_object().key("bearer").begin_array().string(to_string(role)).end_array();
    writer.end_object();
  }
  writer.end_array();
}

void write_operation(Writer& writer, const Route& route) {
  writer.key(operation_name(route.method)).begin_object();
  writer.key("tags").begin_array().string(route.tag).end_array();
  writer.member("operationId", operation_id(route)).member("summary", route.summary);
  if (!route.detail.empty()) writer.member("description", route.detail);
  write_security(writer, route);
  write_parameters(writer, route);
  if (takes_body(route)) write_request_body(writer, route);
  write_responses(writer, route);
  writer.end_object();
}

// --- The parts of the document

/// Writes the paths in the order of the route table, grouping the operations of each path.
void write_paths(Writer& writer, std::span<const Route> routes) {
  writer.key("paths").begin_object();
  for (const Route& first : routes) {
    const auto same_path = [&first](const Route& route) { return route.pattern == first.pattern; };
    if (&*std::ranges::find_if(routes, same_path) != &first) continue;
    writer.key(openapi_path(first.pattern)).begin_object();
    for (const Route& route : routes | std::views::filter(same_path)) {
      write_operation(writer, route);
    }
    writer.end_object();
  }
  writer.end_object();
}

void write_problem(Writer& writer, const Status& problem) {
  writer.key(problem.name).begin_object().member("description", problem.description);
  if (!problem.header.empty()) {
    writer.key("headers").begin_object();
    write_header(writer, problem.header);
    writer.end_object();
  }
  writer.key("content").begin_object();
  write_media_type(writer, "application/problem+json", "Problem");
  writer.end_object().end_object();
}

void write_problems(Writer& writer) {
  writer.key("responses").begin_object();
  for (const Status& problem : kProblems) write_problem(writer, problem);
  write_problem(writer, kAnyProblem);
  writer.end_object();
}

void write_components(Writer& writer) {
  writer.key("components").begin_object();
  writer.key("securitySchemes").raw(kSecuritySchemes);
  writer.key("headers").raw(kHeaders);
  write_problems(writer);
  writer.key("schemas").begin_object();
  for (const Schema& schema : schemas()) writer.key(schema.name).raw(schema.json);
  writer.end_object().end_object();
}

void write_info(Writer& writer) {
  writer.member("openapi", "3.1.0")
      .key("info")
      .begin_object()
      .member("title", "Ambient VCP")
      .member("version", kVersion)
      .member("description", kDescription)
      .key("license")
      .begin_object()
      .member("name", "Apache-2.0")
      .member("identifier", "Apache-2.0")
      .end_object()
      .end_object();
  writer.key("servers").begin_array().begin_object().member("url", "/").end_object().end_array();
  writer.key("tags").begin_array();
  for (const Tag& tag : kTags) {
    writer.begin_object().member("name", tag.name).member("description", tag.description);
    writer.end_object();
  }
  writer.end_array();
}

}  // namespace

std::string render_openapi(std::span<const Route> routes) {
  std::string document;
  Writer writer(document);
  writer.begin_object();
  write_info(writer);
  write_paths(writer, routes);
  write_components(writer);
  writer.end_object();
  return document;
}

}  // namespace vcp::rest
