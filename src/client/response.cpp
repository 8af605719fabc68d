// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/response.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>

#include "vcp/base/json.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::client {

namespace {

constexpr std::size_t kMaxWords = 100;

/// The media types of successful API responses. Log keys and checkpoints use text/plain.
constexpr std::array<std::string_view, 9> kMediaTypes = {
    "application/json", "application/x-ndjson",        "application/octet-stream",
    "application/wasm", "application/vnd.safetensors", "text/event-stream",
    "text/plain",       "application/x-tar",           "text/csv",
};

std::string_view media_type(std::string_view content_type) {
  return content_type.substr(0, content_type.find_first_of("; "));
}

Code code_of(unsigned status) {
  switch (status) {
    case 400:
      return Code::malformed;
    case 401:
      return Code::unauthenticated;
    case 403:
      return Code::forbidden;
    case 404:
      return Code::not_found;
    case 408:
      return Code::timed_out;
    case 409:
      return Code::conflict;
    case 413:
    case 414:
    case 431:
      return Code::too_large;
    case 415:
      return Code::unsupported_type;
    case 422:
      return Code::invalid;
    case 429:
      return Code::rate_limited;
    case 502:
    case 503:
    case 504:
      return Code::unavailable;
    case 507:
      return Code::no_space;
    default:
      return Code::internal;
  }
}

/// Returns the text between `begin` and `end`, or the whole text if `begin` is not found.
std::string_view between(std::string_view text, std::string_view begin, std::string_view end) {
  const std::size_t start = text.find(begin);
  if (start == std::string_view::npos) return text;
  text.remove_prefix(start + begin.size());
  return text.substr(0, text.find(end));
}

}  // namespace

bool is_success(const Response& head) {
  if (head.status / 100 != 2) return false;
  return head.status == 204 ||
         std::ranges::find(kMediaTypes, media_type(head.content_type)) != kMediaTypes.end();
}

std::optional<Error> api_error_of(const Response& response) {
  if (media_type(response.content_type) != "application/problem+json") return std::nullopt;
  json::Document document;
  auto problem = document.parse(response.body);
  if (!problem || !problem->is(json::Kind::object)) return std::nullopt;
  const auto status = problem->find("status");
  const std::string message = problem->string_at("message");
  const bool is_ours = status && status->as_uint64() == response.status && !message.empty() &&
                       !problem->string_at("error").empty();
  if (!is_ours) return std::nullopt;

  Error error{.code = code_of(response.status), .message = message};
  auto fields = problem->find("errors");
  if (fields && fields->is(json::Kind::array)) {
    for (const auto& [name, field] : *fields) {
      error.fields.push_back({field.string_at("pointer"), field.string_at("detail")});
    }
  }
  const std::string named = problem->string_at("cause");
  if (const auto cause = named.empty() ? cause_of_older_problem(error) : parse_cause(named)) {
    error.fields.push_back(cause_entry(*cause));
  }
  return error;
}

bool is_served(const Response& response) {
  if (is_success(response)) return true;
  const auto api_error = api_error_of(response);
  return api_error && api_error->code != Code::unavailable;
}

bool asks_for_tls(const Response& response) {
  // Phrases used by vcpd, nginx, Apache and Go.
  constexpr std::array<std::string_view, 2> kWords = {"plain HTTP", "HTTP request to an HTTPS"};
  const auto is_said = [&response](std::string_view words) {
    return response.body.contains(words);
  };
  return response.status == 400 && std::ranges::any_of(kWords, is_said);
}

std::string describe(const Response& response) {
  std::string text = std::to_string(response.status);
  std::string_view words = between(response.body, "<title>", "<");
  words = words.substr(0, std::min(words.find_first_of("\r\n"), kMaxWords));
  if (words.empty() || words.starts_with('<')) return text;
  text += ": ";
  // Keep only printable ASCII, because the text is shown in terminals.
  std::ranges::copy_if(words, std::back_inserter(text),
                       [](char c) { return c >= ' ' && c < 0x7f; });
  return text;
}

}  // namespace vcp::client
