// SPDX-License-Identifier: Apache-2.0
#include "document.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "vcp/base/version.hpp"

namespace vcp::rest {

using Json = nlohmann::ordered_json;

namespace {

constexpr std::string_view kDescription =
    "Submit WebAssembly tasks to a mesh of nodes and read their results. Errors are "
    "`application/problem+json` (RFC 9457) and list every invalid field. Every GET route also "
    "answers HEAD. Every response has an `X-Request-Id`.";

constexpr std::array kRoles{Role::admin, Role::submitter, Role::reader,
                            Role::join,  Role::node,      Role::fl_client};

struct Section {
  std::string_view name;
  std::string_view description;
};

/// The sections of the reference, indexed by Tag.
constexpr std::array kSections{
    Section{"Tasks", "Submit programs with their input, wait for them, and read their results."},
    Section{"Sets", "Groups of tasks to follow, cancel and retry together."},
    Section{
        "Modules",
        "WebAssembly modules, identified by their SHA-256. Another owner sees a module only after "
        "uploading the same bytes."},
    Section{"Blobs", "Large inputs and files for tasks, identified by their SHA-256."},
    Section{"Proofs",
            "Zero-knowledge proofs, and the circuits they are verified against: Groth16 keys over "
            "BN254, and programs for a zkVM."},
    Section{"Federated learning",
            "Models that many clients train together, each on its own local data."},
    Section{"Webhooks", "Calls to your service when work ends, signed as Standard Webhooks."},
    Section{"Nodes",
            "The machines that run tasks, and the routes they call: heartbeats, leases, results."},
    Section{"Log", "The public transparency log of receipts, in the layout of C2SP tlog-tiles."},
    Section{"Tokens", "Access to this API."},
    Section{"System", "Health, statistics, events and this reference."},
};

struct ErrorStatus {
  unsigned number;
  std::string_view name;
  std::string_view description;
  std::string_view header = {};
};

/// The problem responses that endpoints may return, with their names in `components`.
constexpr std::array kProblems{
    ErrorStatus{400, "Malformed", "Invalid JSON or UTF-8, or a duplicate member."},
    ErrorStatus{401, "Unauthenticated", "The token is missing, invalid or expired.",
                "WWW-Authenticate"},
    ErrorStatus{403, "Forbidden", "The token's role does not allow this."},
    ErrorStatus{404, "NotFound", "The resource does not exist, or belongs to another owner."},
    ErrorStatus{408, "TimedOut", "The request arrived too slowly."},
    ErrorStatus{409, "Conflict", "The current state does not allow this. `detail` says why."},
    ErrorStatus{412, "PreconditionFailed",
                "`If-Match` or another precondition failed. Nothing was changed."},
    ErrorStatus{413, "TooLarge", "The body exceeds its size limit."},
    ErrorStatus{415, "UnsupportedType",
                "The media type is not supported, or the body has a `Content-Encoding`."},
    ErrorStatus{416, "RangeNotSatisfiable", "The range is outside the content.", "Content-Range"},
    ErrorStatus{422, "Invalid", "Well-formed, but invalid. `errors` lists every invalid field."},
    ErrorStatus{429, "RateLimited", "Too many requests, or this owner has reached a limit.",
                "Retry-After"},
    ErrorStatus{503, "Unavailable", "The server is busy or shutting down, or its store has failed.",
                "Retry-After"},
    ErrorStatus{
        507, "NoSpace",
        "The disk is full, or this owner has reached its storage limit. Nothing was stored."},
};

/// The response for problems that any request can have, such as a long header or an internal error.
constexpr ErrorStatus kAnyProblem{0, "Problem", "Any other problem."};

// --- Parameters

Json parameter_object(std::string_view name, std::string_view in, std::string_view help,
                      const Schema& schema) {
  Json object{{"name", name}, {"in", in}};
  if (in == "path") object["required"] = true;
  object["description"] = help;
  object["schema"] = schema.json();
  // Generated clients always send a `default`, which is not the same as leaving the parameter out:
  // it may exclude another parameter, or override a value in the body.
  if (schema.json().contains("default")) {
    const Json& value = schema.json().at("default");
    object["description"] = fmt::format(
        "{} Default: {}.", help, value.is_string() ? value.get<std::string>() : value.dump());
    object["schema"].erase("default");
  }
  return object;
}

bool has_etag(const Endpoint& endpoint) { return endpoint.success.etag || endpoint.success.ranges; }

Json parameters_of(const Endpoint& endpoint) {
  Json list = Json::array();
  for (const AnyParameter& each : endpoint.parameters) {
    const std::string_view in = endpoint.is_in_path(each) ? "path" : "query";
    list.push_back(parameter_object(each.name, in, each.help, each.schema()));
  }
  const auto header = [&list](std::string_view name, const Schema& schema, std::string_view help) {
    list.push_back(parameter_object(name, "header", help, schema));
  };
  if (endpoint.idempotency_key) {
    header("Idempotency-Key", Schema::string().at_least(1).at_most(255),
           "Makes it safe to repeat the request: for 24 hours, the same key and body return the "
           "original response.");
  }
  if (has_etag(endpoint)) {
    header("If-None-Match", Schema::string(),
           "The `ETag` of an earlier response. Returns 304 if nothing has changed since.");
  }
  if (endpoint.method == Method::del || endpoint.method == Method::put) {
    header(
        "If-Match", Schema::string(),
        "The `ETag` that the resource must still have. Otherwise returns 412 and changes nothing.");
  }
  if (endpoint.success.ranges) {
    header("Range", Schema::string().example(R"("bytes=0-1023")"),
           "A single range of bytes (RFC 9110, section 14).");
  }
  if (endpoint.success.direct) {
    header("Prefer", Schema::string().example(R"("direct")"),
           "With `direct`, a node may get the location of large content in the mesh's bucket.");
  }
  if (endpoint.success.media_type == kEventStream) {
    header("Last-Event-ID", Schema::string().pattern("^[0-9]+$"),
           "Continue after the event with this id.");
  }
  return list;
}

// --- Bodies

/// Returns a Media Type Object. Types other than JSON are described as plain strings.
Json media_object(std::string_view type, std::string_view schema_name) {
  Schema schema = Schema::string();
  if (type.ends_with("json")) {
    schema = schema_name.empty() ? Schema::any_object() : Schema::named(schema_name);
    if (type == kJsonLines) schema.with("description", "One such object per line.");
  } else if (!type.starts_with("text/")) {
    schema.format("binary");
  }
  return Json::object({{"schema", schema.json()}});
}

/// Returns the content of one media type. Generators know only JSON, text and plain bytes, and drop
/// a response of any other type, so such a type is also listed as bytes.
Json content_object(std::string_view type, std::string_view schema_name) {
  Json content = Json::object({{type, media_object(type, schema_name)}});
  if (type != kJson && type != kBytes && !type.ends_with("+json") && !type.starts_with("text/")) {
    Json& bytes = content[std::string(kBytes)] = media_object(kBytes, "");
    bytes["schema"]["description"] = "The same response, for clients that do not know its type.";
  }
  return content;
}

/// Formats a size such as "16 MiB", or in bytes if it is not a whole number of MiB.
std::string size_text(std::uint64_t bytes) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  if (bytes % kMebibyte != 0) return fmt::format("{} bytes", bytes);
  return fmt::format("{} MiB", bytes / kMebibyte);
}

Json request_body_object(const Body& body) {
  if (!body.expected) return {{"required", false}, {"content", content_object(kJson, body.schema)}};
  Json content = body.media_types.empty() ? content_object(kBytes, body.schema) : Json::object();
  for (const std::string_view type : body.media_types) {
    content[std::string(type)] = media_object(type, body.schema);
  }
  return {{"description", "At most " + size_text(body.limit) + "."},
          {"required", true},
          {"content", std::move(content)}};
}

// --- Responses

Json reference_to(std::string_view section, std::string_view name) {
  return Json::object({{"$ref", fmt::format("#/components/{}/{}", section, name)}});
}

void add_header(Json& response, std::string_view name) {
  response["headers"][std::string(name)] = reference_to("headers", name);
}

std::string_view success_description(const Success& success, unsigned status) {
  if (status != success.status) return "It already exists.";
  if (status == 201) return "Created and on disk.";
  if (status == 202) return "Accepted and on disk.";
  return status == 204 ? "Done." : "Success.";
}

Json success_object(const Endpoint& endpoint, unsigned status) {
  const Success& success = endpoint.success;
  Json response{{"description", success_description(success, status)}, {"headers", Json::object()}};
  if (status == 201) add_header(response, "Location");
  if (endpoint.idempotency_key && success.media_type == kJson) {
    add_header(response, "Idempotent-Replayed");
  }
  if (success.paged) add_header(response, "Link");
  if (has_etag(endpoint)) add_header(response, "ETag");
  if (status != 204) response["content"] = content_object(success.media_type, success.schema);
  return response;
}

bool may_fail_with(const Endpoint& endpoint, unsigned status) {
  if (std::ranges::find(endpoint.errors, status) != endpoint.errors.end()) return true;
  const auto in_path = [&endpoint](const AnyParameter& each) { return endpoint.is_in_path(each); };
  const bool has_path_parameter = std::ranges::any_of(endpoint.parameters, in_path);
  const bool has_query_parameter = !std::ranges::all_of(endpoint.parameters, in_path);
  switch (status) {
    case 400:
      return endpoint.body.expected || has_path_parameter;
    case 401:
    case 403:
      return !endpoint.roles.contains(Role::none);
    case 404:
      return has_path_parameter;
    case 408:
    case 413:
    case 415:
      return endpoint.body.expected;
    case 409:
      return endpoint.idempotency_key;
    case 412:
      return endpoint.method != Method::get || has_etag(endpoint);
    case 416:
      return endpoint.success.ranges;
    case 422:
      return endpoint.body.expected || has_query_parameter;
    default:
      return true;
  }
}

Json responses_of(const Endpoint& endpoint) {
  const Success& success = endpoint.success;
  Json responses;
  if (success.or_existing) responses["200"] = success_object(endpoint, 200);
  responses[std::to_string(success.status)] = success_object(endpoint, success.status);
  if (success.direct) {
    responses["203"] = {{"description", "Where to download the content, as the node prefers."},
                        {"content", content_object(kJson, "ContentLocation")}};
  }
  if (success.ranges) {
    Json& partial = responses["206"];
    partial["description"] = "The requested range.";
    add_header(partial, "Content-Range");
    partial["content"] = content_object(success.media_type, "");
  }
  if (has_etag(endpoint)) responses["304"]["description"] = "Nothing has changed.";
  for (const ErrorStatus& problem : kProblems) {
    if (!may_fail_with(endpoint, problem.number)) continue;
    responses[std::to_string(problem.number)] = reference_to("responses", problem.name);
  }
  responses["default"] = reference_to("responses", kAnyProblem.name);
  return responses;
}

// --- Operations

std::string operation_name(Method method) {
  if (method == Method::get) return "get";
  if (method == Method::post) return "post";
  return method == Method::put ? "put" : "delete";
}

/// Converts a route pattern to an OpenAPI path, in which a parameter cannot span several segments.
std::string openapi_path(std::string_view pattern) {
  std::string path(pattern);
  if (const std::size_t rest = path.find("...}"); rest != path.npos) path.erase(rest, 3);
  return path;
}

/// Returns the operation id, such as "post_nodes_id_drain" for POST /api/v1/nodes/{id}/drain.
std::string operation_id(const Endpoint& endpoint) {
  constexpr std::string_view kBase = "/api/v1";
  std::string_view path = endpoint.path;
  if (path.starts_with(kBase)) path.remove_prefix(kBase.size());
  std::string id = operation_name(endpoint.method);
  for (const char c : path) {
    if (c != '{' && c != '}') id.push_back(c == '/' || c == '.' ? '_' : c);
  }
  return id;
}

/// Returns one alternative security requirement for each role that may call the endpoint.
Json security_of(const Endpoint& endpoint) {
  Json alternatives = Json::array();
  if (endpoint.roles.contains(Role::none)) return alternatives;
  for (const Role role : kRoles) {
    if (!endpoint.roles.contains(role)) continue;
    alternatives.push_back(Json::object({{"bearer", Json::array({to_string(role)})}}));
  }
  return alternatives;
}

Json operation_object(const Endpoint& endpoint) {
  Json operation{{"tags", Json::array({kSections.at(std::to_underlying(endpoint.tag)).name})},
                 {"operationId", operation_id(endpoint)},
                 {"summary", endpoint.summary}};
  if (!endpoint.detail.empty()) operation["description"] = endpoint.detail;
  operation["security"] = security_of(endpoint);
  operation["parameters"] = parameters_of(endpoint);
  if (endpoint.body.expected || !endpoint.body.schema.empty()) {
    operation["requestBody"] = request_body_object(endpoint.body);
  }
  operation["responses"] = responses_of(endpoint);
  return operation;
}

// --- Components

Json header_objects() {
  const auto header = [](std::string_view help, const Schema& schema = Schema::string()) {
    return Json{{"description", help}, {"schema", schema.json()}};
  };
  return {{"Location", header("The path of the new resource.")},
          {"Idempotent-Replayed", header("`true` if this is the response to an earlier request "
                                         "with the same `Idempotency-Key`; absent otherwise.")},
          {"Link", header("The next page, with `rel=\"next\"`.")},
          {"ETag", header("Changes whenever the content does.")},
          {"Retry-After",
           header("How many seconds to wait before trying again.", Schema::integer().at_least(0))},
          {"WWW-Authenticate", header("The authentication scheme: Bearer.")},
          {"Content-Range", header("The returned range and the total size.")}};
}

void add_problem(Json& responses, const ErrorStatus& problem) {
  Json& response = responses[std::string(problem.name)];
  response["description"] = problem.description;
  if (!problem.header.empty()) add_header(response, problem.header);
  response["content"] = content_object("application/problem+json", "Problem");
}

Json components_of(const Endpoints& endpoints) {
  Json components;
  components["securitySchemes"]["bearer"] = {
      {"type", "http"},
      {"scheme", "bearer"},
      {"description",
       "A token from POST /api/v1/tokens. Each operation lists the roles that may call it."}};
  components["headers"] = header_objects();
  for (const ErrorStatus& problem : kProblems) add_problem(components["responses"], problem);
  add_problem(components["responses"], kAnyProblem);
  for (const auto& [name, schema] : endpoints.schemas()) {
    components["schemas"][std::string(name)] = schema.json();
  }
  return components;
}

}  // namespace

std::string render_openapi(const Endpoints& endpoints, const std::string& subpath) {
  Json document;
  document["openapi"] = "3.1.0";
  document["info"] = {{"title", "Ambient VCP"},
                      {"version", kVersion},
                      {"description", kDescription},
                      {"license", {{"name", "Apache-2.0"}, {"identifier", "Apache-2.0"}}}};
  if (!subpath.empty()) document["servers"].push_back(Json::object({{"url", subpath}}));
  document["servers"].push_back(Json::object({{"url", "/"}}));
  for (const Section& section : kSections) {
    document["tags"].push_back(Json{{"name", section.name}, {"description", section.description}});
  }
  for (const Endpoint& endpoint : endpoints.all()) {
    document["paths"][openapi_path(endpoint.path)][operation_name(endpoint.method)] =
        operation_object(endpoint);
  }
  document["components"] = components_of(endpoints);
  return document.dump();
}

}  // namespace vcp::rest
