// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "vcp/base/text/append.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;
using http::Role;
using server::Created;
using server::IdempotencyKey;

namespace {

constexpr std::size_t kDefaultLimit = 100;
constexpr std::size_t kMaxLimit = 1'000;
constexpr std::size_t kMaxKey = 255;

}  // namespace

Response json_response(std::string body, unsigned status) {
  return {.status = status, .body = std::move(body)};
}

Response no_content() { return {.status = 204, .content_type = {}, .body = {}}; }

Response created_response(Created created, std::string_view location_prefix) {
  Response response = json_response(std::move(created.response.body), created.response.status);
  if (!location_prefix.empty()) {
    append(response.headers.emplace_back("Location", std::string()).second, location_prefix,
           created.response.subject);
  }
  return response;
}

std::unexpected<Error> not_found(std::string_view what) {
  return fail(Code::not_found, "there is no such " + std::string(what));
}

bool can_see(const http::Principal& principal, std::string_view owner) {
  return principal.role == Role::admin || principal.owner == owner;
}

std::optional<std::string> visible_owner(const http::Principal& principal) {
  if (principal.role == Role::admin) return std::nullopt;
  return principal.owner;
}

// --- Tokens

std::optional<TokenId> token_of(const http::Principal& who) { return who.token_id; }

Result<> check_token(State& api, const http::Principal& who) {
  const auto token = token_of(who);
  if (!token) return {};
  return api.views().tokens.check(*token, api.now());
}

// --- Idempotency

Result<std::optional<IdempotencyKey>> idempotency_key_of(const Request& request, const Digest& body,
                                                         std::string_view subject) {
  if (!request.has_header("Idempotency-Key")) return std::nullopt;
  const std::string_view key = request.header("Idempotency-Key");
  const auto printable = [](char c) { return c >= 0x20 && c < 0x7f; };
  if (key.empty() || key.size() > kMaxKey || !std::ranges::all_of(key, printable)) {
    return fail(Code::invalid, "Idempotency-Key must have 1 to 255 printable characters");
  }
  Sha256 request_hash;
  request_hash.update(request.path);
  request_hash.update(std::string_view("\0", 1));
  request_hash.update(body.view());
  const http::Principal& who = request.principal;
  if (subject.empty()) subject = who.subject;
  return IdempotencyKey{
      .owner = who.owner,
      .scope = server::owned_key(to_string(who.role), server::owned_key(who.job, subject)),
      .key = std::string(key),
      .request = request_hash.finish()};
}

Result<std::optional<IdempotencyKey>> idempotency_key_of(const Request& request) {
  if (!request.has_header("Idempotency-Key")) return std::nullopt;
  return idempotency_key_of(request, sha256(request.body));
}

// --- Queries

Result<Query> Query::parse(const Request& request, std::initializer_list<std::string_view> known,
                           std::string_view repeatable) {
  Query query;
  if (request.query.empty()) return query;
  VCP_TRY_ASSIGN(auto params, request.query_params(known, repeatable));
  query.params_ = std::move(params);
  return query;
}

Result<Query> Query::parse_if_named(const Request& request, std::string_view name) {
  return request.query.contains(name) ? parse(request, {name}) : Query();
}

std::optional<std::string_view> Query::find(std::string_view name) const {
  const auto found = std::ranges::find(params_, name, &Request::QueryParam::name);
  if (found == params_.end()) return std::nullopt;
  return found->value;
}

std::vector<std::string_view> Query::all(std::string_view name) const {
  std::vector<std::string_view> values;
  for (const Request::QueryParam& param : params_) {
    if (param.name == name) values.push_back(param.value);
  }
  return values;
}

Result<bool> Query::flag(std::string_view name) const {
  const std::string_view value = find(name).value_or("false");
  if (value != "true" && value != "false") {
    return fail_field("?" + std::string(name), "must be true or false");
  }
  return value == "true";
}

Result<std::uint64_t> Query::integer(std::string_view name, std::uint64_t least,
                                     std::uint64_t greatest, std::uint64_t fallback) const {
  const auto text = find(name);
  if (!text) return fallback;
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (error != std::errc{} || end != text->data() + text->size() || value < least ||
      value > greatest) {
    return fail_field("?" + std::string(name), "must be an integer from " + std::to_string(least) +
                                                   " to " + std::to_string(greatest));
  }
  return value;
}

Result<Duration> Query::wait(Duration most) const {
  const auto text = find("wait");
  if (!text) return Duration::zero();
  const double most_seconds = std::chrono::duration<double>(most).count();
  double seconds = 0;
  const auto [end, error] =
      std::from_chars(text->data(), text->data() + text->size(), seconds, std::chars_format::fixed);
  if (error != std::errc{} || end != text->data() + text->size() ||
      !(seconds >= 0 && seconds <= most_seconds)) {
    return fail_field("?wait", "must be a number of seconds from 0 to " +
                                   std::to_string(static_cast<int>(most_seconds)));
  }
  return std::chrono::round<Duration>(std::chrono::duration<double>(seconds));
}

Result<std::optional<Time>> Query::time(std::string_view name) const {
  const auto text = find(name);
  if (!text) return std::nullopt;
  const auto time = parse_rfc3339(*text);
  if (!time)
    return fail_field("?" + std::string(name), "must be a time such as 2026-01-31T09:30:00Z");
  return time;
}

// --- Lists

Result<Page> page_of(const Query& query) {
  VCP_TRY_ASSIGN(const auto limit, query.integer(kLimitName, 1, kMaxLimit, kDefaultLimit));
  Page page{.limit = limit};
  if (const auto text = query.find(kCursorName)) {
    page.cursor = from_hex(*text);
    if (!page.cursor || page.cursor->empty()) {
      return fail_field("?cursor", "is not a valid cursor");
    }
  }
  return page;
}

Response list_response(const Request& request, std::string items,
                       const std::optional<std::string>& next) {
  const std::optional<std::string> cursor = next ? std::optional(to_hex(*next)) : std::nullopt;
  std::string body;
  json::Writer writer(body);
  writer.begin_object().key("items").raw(items).member("next_cursor", cursor).end_object();
  Response response = json_response(std::move(body));
  if (cursor) {
    std::string link = "<" + std::string(request.path) + "?";
    // Copy the other parameters exactly as they were sent.
    std::string_view rest = request.query;
    while (!rest.empty()) {
      const std::string_view param = rest.substr(0, rest.find('&'));
      rest.remove_prefix(std::min(rest.size(), param.size() + 1));
      if (!param.empty() && !param.starts_with("cursor=")) link.append(param).push_back('&');
    }
    link += "cursor=" + *cursor + ">; rel=\"next\"";
    response.headers.emplace_back("Link", std::move(link));
  }
  return response;
}

}  // namespace vcp::rest
