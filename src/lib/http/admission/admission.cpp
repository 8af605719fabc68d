// SPDX-License-Identifier: Apache-2.0
#include "admission.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "parse/ascii.hpp"
#include "parse/field_rules.hpp"
#include "problem.hpp"
#include "vcp/http/forms.hpp"
#include "vcp/http/message.hpp"

namespace vcp::http {
namespace {

using Refusal = std::optional<Response>;

constexpr std::string_view kChallenge = "Bearer realm=\"vcp\"";

Response with_header(Response response, std::string_view name, std::string_view value) {
  response.headers.emplace_back(name, value);
  return response;
}

Response unauthenticated(std::string_view why, std::string_view challenge) {
  Response response = problem(Error{.code = Code::unauthenticated, .message = std::string(why)});
  return with_header(std::move(response), "WWW-Authenticate", challenge);
}

Response forbidden(Role role) {
  Response response =
      problem(Error{.code = Code::forbidden,
                    .message = "a token with the role " + std::string(to_string(role)) +
                               " is not allowed to do this"});
  return with_header(std::move(response), "WWW-Authenticate",
                     std::string(kChallenge) + ", error=\"insufficient_scope\"");
}

/// Appends RateLimit-Policy and RateLimit as defined in draft-ietf-httpapi-ratelimit-headers-11.
void append_rate_fields(std::string& fields, std::string_view name, std::uint32_t rate,
                        const Limiter::Verdict& verdict) {
  const std::string quoted = '"' + std::string(name) + '"';
  fields += "RateLimit-Policy: " + quoted + ";q=" + std::to_string(rate) + ";w=1\r\n";
  fields += "RateLimit: " + quoted + ";r=" + std::to_string(verdict.remaining) + ";t=1\r\n";
}

bool take(std::optional<Limiter>& limiter, std::string_view name, std::uint64_t key,
          std::string& rate_fields, std::uint32_t& wait_ms) {
  if (!limiter) return true;
  const Limiter::Verdict verdict = limiter->take(key, steady_ms());
  append_rate_fields(rate_fields, name, limiter->rate(), verdict);
  wait_ms = std::max(wait_ms, verdict.retry_after_ms);
  return verdict.allowed;
}

/// Applies the rate limits (429). A request without a valid token counts only against its address.
Refusal check_rates(Context& context, const Peer& peer, const Request& request,
                    std::string& rate_fields) {
  std::uint32_t wait_ms = 0;
  const bool exempt = peer.loopback && context.options.rates.loopback_exempt;
  bool allowed =
      exempt || take(context.address_limiter, "address", peer.rate_key, rate_fields, wait_ms);
  if (allowed && request.principal.token_id) {
    const std::uint64_t key = std::hash<TokenId>{}(*request.principal.token_id);
    allowed = take(context.token_limiter, "token", key, rate_fields, wait_ms);
  }
  if (allowed) return {};
  return problem(Error{.code = Code::rate_limited, .message = "too many requests"},
                 (wait_ms + 999) / 1000);
}

/// Checks the coding and media type (415) and the length (413) of the body, if there is one.
Refusal check_body(const Route& route, const Head& head, std::uint64_t content_length,
                   const Request& request) {
  if (!head.chunked && content_length == 0) return {};
  const std::string_view coding = request.header("Content-Encoding");
  if (!coding.empty() && !iequals(coding, "identity")) {
    return with_header(
        problem(Error{.code = Code::unsupported_type,
                      .message = "request bodies with a Content-Encoding are not supported"}),
        "Accept-Encoding", "identity");
  }
  if (!route.media_types.empty() &&
      !is_media_type_of(request.header("Content-Type"), route.media_types)) {
    std::string message;
    for (std::string_view type : route.media_types) {
      message.append(message.empty() ? "the body must be " : " or ").append(type);
    }
    return problem(
        with_form_advice({.code = Code::unsupported_type, .message = std::move(message)}, request));
  }
  if (content_length > body_limit(route)) {
    return problem(Error{
        .code = Code::too_large,
        .message = "the body exceeds the limit of " + std::to_string(route.body_limit) + " bytes"});
  }
  return {};
}

Response allow_response(const Endpoint& endpoint, bool asked) {
  Response response =
      asked ? Response{.status = 204} : refusal(405, "this path does not support the method");
  return with_header(std::move(response), "Allow", endpoint.allow);
}

/// Appends the headers that let pages from `origins` read the response (Fetch standard, section
/// 3.3), or for OPTIONS the preflight headers. Does nothing if `origins` is empty.
void append_cors_fields(std::string& fields, const std::vector<std::string>& origins,
                        const Request& request) {
  if (origins.empty()) return;
  fields += "Vary: Origin\r\n";
  const auto named = std::ranges::find(origins, request.header("Origin"));
  if (named == origins.end()) return;
  fields += "Access-Control-Allow-Origin: " + *named + "\r\n";
  if (request.method == Method::options) {
    fields +=
        "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, DELETE\r\n"
        "Access-Control-Allow-Headers: Authorization, Content-Type, Idempotency-Key, If-Match, "
        "If-None-Match, If-Range, Last-Event-ID, Range, X-Request-Id, traceparent\r\n"
        "Access-Control-Max-Age: 600\r\n";
  } else {
    fields +=
        "Access-Control-Expose-Headers: Content-Disposition, Content-Range, ETag, "
        "Idempotent-Replayed, Last-Event-ID, Link, Location, RateLimit, RateLimit-Policy, "
        "Retry-After, X-FL-Round, X-Request-Id\r\n";
  }
}

}  // namespace

std::optional<Response> check_principal(const Context& context, Peer& peer, const Route& route,
                                        Request& request) {
  std::string_view authorization;
  std::size_t given = 0;
  for (const auto& [name, value] : request.headers) {
    if (!iequals(name, "Authorization")) continue;
    authorization = value;
    ++given;
  }
  // Multiple Authorization headers are ambiguous, so none of them is used.
  std::optional<Digest> token;
  if (given == 1) token = peer.token_hash.of(authorization, context.options.secret_of);
  std::optional<Principal> known = given == 0 || token ? context.authenticate(token) : std::nullopt;
  if (!known) known.emplace();
  request.principal = std::move(*known);
  if (route.roles.contains(request.principal.role) || route.roles.contains(Role::none)) return {};
  if (request.principal.role != Role::none) return forbidden(request.principal.role);
  if (authorization.empty()) {
    return unauthenticated(
        "a bearer token is required: use the file admin.token in the coordinator's data "
        "directory, or ask its operator for a token from `vcp tokens create`",
        kChallenge);
  }
  return unauthenticated("invalid or expired token",
                         std::string(kChallenge) + ", error=\"invalid_token\"");
}

Admission admit(Context& context, Peer& peer, const Head& head, std::uint64_t content_length,
                Request& request, std::string& common_fields) {
  common_fields.clear();
  append_cors_fields(common_fields, context.options.cors_origins, request);
  if (request.path == "*") {
    return {.refusal = with_header(Response{.status = 204}, "Allow",
                                   "GET, HEAD, POST, PUT, DELETE, OPTIONS")};
  }
  const Result<const Endpoint*> endpoint = context.router.find(request.path, request.params);
  if (!endpoint) return {.refusal = problem(endpoint.error())};
  if ((*endpoint)->for_browsers) common_fields += "Vary: Accept\r\n";
  if ((*endpoint)->for_browsers && !accepts_html(request.header("Accept"))) {
    return {.refusal =
                problem(Error{.code = Code::not_found, .message = std::string(kNoSuchPath)})};
  }
  const Route* route = (*endpoint)->route(request.method);
  if (route == nullptr) {
    return {.refusal = allow_response(**endpoint, request.method == Method::options)};
  }
  Admission admission{.route = route};
  std::optional<Response> unknown = check_principal(context, peer, *route, request);
  admission.refusal = check_rates(context, peer, request, common_fields);
  if (!admission.refusal) admission.refusal = std::move(unknown);
  if (!admission.refusal) admission.refusal = check_body(*route, head, content_length, request);
  return admission;
}

}  // namespace vcp::http
