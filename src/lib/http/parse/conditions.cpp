// SPDX-License-Identifier: Apache-2.0
// Preconditions (RFC 9110, section 13).
#include "vcp/http/conditions.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "ascii.hpp"
#include "conditions.hpp"
#include "problem.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/http_date.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/http/route.hpp"

namespace vcp::http {
namespace {

constexpr std::string_view kIfMatch = "If-Match";
constexpr std::string_view kIfNoneMatch = "If-None-Match";
constexpr std::string_view kIfModifiedSince = "If-Modified-Since";
constexpr std::string_view kIfUnmodifiedSince = "If-Unmodified-Since";

/// The state of a resource, as a GET reports it.
struct ResourceState {
  bool exists = false;
  std::string etag = {};      ///< empty if the resource has no ETag
  std::string modified = {};  ///< the Last-Modified date; empty if unknown
};

bool is_read(const Request& request) {
  return request.method == Method::get || request.method == Method::head;
}

std::string_view strip_weak_prefix(std::string_view etag) {
  return etag.starts_with("W/") ? etag.substr(2) : etag;
}

/// Returns true if `tags` matches `etag` by strong comparison, in which a weak tag never matches.
bool has_strong(std::string_view tags, std::string_view etag) {
  bool found = false;
  for_each_in_list(tags, [&](std::string_view given) {
    found = given == "*" || (given == etag && !etag.starts_with("W/"));
    return !found;
  });
  return found;
}

/// Returns true if a header named `field` is "*" or matches the resource's ETag under `compare`.
bool header_matches(const Request& request, std::string_view field, const ResourceState& resource,
                    bool (*compare)(std::string_view, std::string_view)) {
  return resource.exists && std::ranges::any_of(request.headers, [&](const auto& header) {
           return iequals(header.first, field) && compare(header.second, resource.etag);
         });
}

/// Returns whether the resource changed after the date in the header `field`. Returns nullopt if
/// either date is unknown, in which case the header must be ignored.
std::optional<bool> changed_since(const Request& request, std::string_view field,
                                  const ResourceState& resource) {
  const auto since = parse_http_date(request.header(field));
  const auto modified = parse_http_date(resource.modified);
  if (!since || !modified) return std::nullopt;
  return *modified > *since;
}

enum class Outcome : std::uint8_t { proceed, not_modified, failed };

/// Evaluates the preconditions in the order given in section 13.2.2.
Outcome evaluate(const Request& request, const ResourceState& resource) {
  if (request.has_header(kIfMatch)) {
    if (!header_matches(request, kIfMatch, resource, has_strong)) return Outcome::failed;
  } else if (changed_since(request, kIfUnmodifiedSince, resource).value_or(false)) {
    return Outcome::failed;
  }
  if (request.has_header(kIfNoneMatch)) {
    if (!header_matches(request, kIfNoneMatch, resource, etag_matches)) return Outcome::proceed;
    return is_read(request) ? Outcome::not_modified : Outcome::failed;
  }
  const bool unchanged =
      is_read(request) && !changed_since(request, kIfModifiedSince, resource).value_or(true);
  return unchanged ? Outcome::not_modified : Outcome::proceed;
}

std::string header_of(const Response& response, std::string_view name) {
  for (const auto& [known, value] : response.headers) {
    if (iequals(known, name)) return value;
  }
  return {};
}

std::string make_etag(std::string_view body) {
  return '"' + sha256(body).hex().substr(0, 32) + '"';
}

ResourceState state_of(const Response& response) {
  return {.exists = response.status == 200,
          .etag = header_of(response, "ETag"),
          .modified = header_of(response, "Last-Modified")};
}

/// An exchange that captures a streamed route's response to HEAD instead of sending it.
class CapturingExchange final : public Exchange {
 public:
  explicit CapturingExchange(Request& request) : request_(request) { closing_.set(); }

  Request& request() override { return request_; }
  Async<Result<std::string_view>> read() override { co_return std::string_view{}; }
  Async<Result<>> respond(Response response) override {
    head = std::move(response);
    co_return Result<>{};
  }
  Async<Result<>> start(Response response, std::optional<std::uint64_t> /*length*/) override {
    head = std::move(response);
    co_return Result<>{};
  }
  Async<Result<>> write(std::string_view /*bytes*/) override {
    co_return fail(Code::io, "this response has no body");
  }
  Async<void> closing() override { return closing_.wait(); }

  Response head{.status = 404};

 private:
  Request& request_;
  Signal closing_;
};

Async<Response> call_handler(const Route& route, Request& request) {
  if (const auto* reply = std::get_if<Reply>(&route.handler))
    co_return to_response((*reply)(request));
  if (const auto* call = std::get_if<Call>(&route.handler)) {
    Result<Response> handled = co_await (*call)(request);
    co_return to_response(std::move(handled));
  }
  CapturingExchange exchange(request);
  co_await std::get<Stream>(route.handler)(exchange);
  co_return std::move(exchange.head);
}

/// Finds the GET route for the request's path, or for the parent path if the request is an action.
const Route* find_get_route(const Context& context, Request& request) {
  const auto reading = [&]() -> const Route* {
    const Result<const Endpoint*> endpoint = context.router.find(request.path, request.params);
    return endpoint ? (*endpoint)->route(Method::get) : nullptr;
  };
  if (const Route* found = reading()) return found;
  request.path = request.path.substr(0, request.path.rfind('/'));
  return reading();
}

}  // namespace

bool is_conditional(const Request& request) {
  for (const auto& [name, value] : request.headers) {
    if (name.size() > 3 && iequals(name.substr(0, 3), "If-")) return true;
  }
  return false;
}

bool etag_matches(std::string_view if_none_match, std::string_view etag) {
  bool matches = false;
  for_each_in_list(if_none_match, [&](std::string_view given) {
    matches = given == "*" || strip_weak_prefix(given) == strip_weak_prefix(etag);
    return !matches;
  });
  return matches;
}

bool accepts_gzip(std::string_view accept_encoding) {
  bool accepts = false;
  for_each_in_list(accept_encoding, [&](std::string_view coding) {
    const std::size_t end = std::min(coding.find(';'), coding.size());
    if (!iequals(trim(coding.substr(0, end)), "gzip")) return true;
    accepts = end == coding.size() || coding.find_first_of("123456789", end) != coding.npos;
    return false;
  });
  return accepts;
}

bool prefers(std::string_view prefer, std::string_view preference) {
  bool found = false;
  for_each_in_list(prefer, [&](std::string_view given) {
    found = iequals(given, preference);
    return !found;
  });
  return found;
}

std::optional<Response> check_preconditions(const Request& request, const Response& response) {
  switch (evaluate(request, state_of(response))) {
    case Outcome::proceed:
      return std::nullopt;
    case Outcome::failed:
      return precondition_failed();
    case Outcome::not_modified:
      return Response{.status = 304, .content_type = {}, .body = {}, .headers = response.headers};
  }
  return std::nullopt;
}

void apply_conditions(const Request& request, bool with_etag, Response& response) {
  if (response.status != 200 || !is_read(request)) return;
  if (with_etag && header_of(response, "ETag").empty()) {
    response.headers.emplace_back("ETag", make_etag(response.body));
  }
  if (!is_conditional(request)) return;
  if (auto instead = check_preconditions(request, response)) response = std::move(*instead);
}

Async<bool> preconditions_hold(const Context& context, const Request& request) {
  Request head_request = request;
  head_request.method = Method::head;
  head_request.query = head_request.body = {};
  head_request.headers.clear();
  const Route* const route = find_get_route(context, head_request);
  ResourceState resource;
  if (route != nullptr && route->roles.contains(request.principal.role)) {
    Response response = co_await call_handler(*route, head_request);
    if (route->etag && response.status == 200 && header_of(response, "ETag").empty()) {
      response.headers.emplace_back("ETag", make_etag(response.body));
    }
    resource = state_of(response);
    // Deleting a missing resource returns 404 regardless of the preconditions.
    if (!resource.exists && request.method == Method::del) co_return true;
  }
  co_return evaluate(request, resource) == Outcome::proceed;
}

Response precondition_failed() {
  return refusal(412, "precondition failed: the resource has changed");
}

}  // namespace vcp::http
