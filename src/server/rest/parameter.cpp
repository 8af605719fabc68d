// SPDX-License-Identifier: Apache-2.0
#include "parameter.hpp"

#include <array>
#include <charconv>

#include "vcp/base/text/number.hpp"

namespace vcp::rest {

namespace param {

Parsed<bool> Flag::parse(std::string_view text) const {
  if (text != "true" && text != "false") return std::unexpected(std::string(complaint));
  return text == "true";
}

Schema Flag::schema() const {
  constexpr std::array<std::string_view, 2> kValues{"true", "false"};
  return Schema::choice(kValues).with("default", fallback ? "true" : "false");
}

Parsed<std::uint64_t> Integer::parse(std::string_view text) const {
  const auto value = parse_number(text);
  if (!value || *value < least || *value > greatest) {
    return std::unexpected("must be an integer from " + std::to_string(least) + " to " +
                           std::to_string(greatest));
  }
  return *value;
}

Schema Integer::schema() const {
  Schema integer = Schema::integer().at_least(static_cast<double>(least));
  if (greatest != UINT64_MAX) integer.at_most(static_cast<double>(greatest));
  if (has_default) integer.with("default", static_cast<double>(fallback));
  return integer;
}

Parsed<Duration> Seconds::parse(std::string_view text) const {
  const double seconds = parse_number<double>(text, std::chars_format::fixed).value_or(-1);
  if (!(seconds >= 0 && seconds <= greatest)) {
    return std::unexpected("must be a number of seconds from 0 to " + std::to_string(greatest));
  }
  return std::chrono::round<Duration>(std::chrono::duration<double>(seconds));
}

Schema Seconds::schema() const {
  return Schema::number().at_least(0).at_most(greatest).with("default", 0.0);
}

Parsed<Time> Timestamp::parse(std::string_view text) {
  if (const std::optional<Time> time = parse_rfc3339(text)) return *time;
  std::string complaint = "must be a time such as 2026-01-31T09:30:00Z";
  if (text.contains(' ')) complaint += ", without spaces; in a URL, write + as %2B";
  return std::unexpected(std::move(complaint));
}

Schema Timestamp::schema() { return Schema::string().format("date-time"); }

Parsed<std::string_view> String::parse(std::string_view text) const {
  if (text.empty() && !may_be_empty) return std::unexpected("must not be empty");
  return text;
}

Schema String::schema() const {
  if (!named_schema.empty()) return Schema::named(named_schema);
  if (may_be_empty) return Schema::string();
  return Schema::string().at_least(1);
}

}  // namespace param

Query::Query(const http::Request& request, const QueryRules& rules) {
  if (request.query.empty()) return;
  const auto is_mentioned = [&request](std::string_view name) {
    return request.query.contains(name);
  };
  if (!rules.only_with.empty() && std::ranges::none_of(rules.only_with, is_mentioned)) return;
  given_ = request.query_params(rules.known, rules.repeatable);
}

Result<> Query::check() const {
  VCP_TRY(given_);
  return {};
}

std::optional<std::string_view> Query::find(std::string_view name) const {
  if (!given_) return std::nullopt;
  const auto found = std::ranges::find(*given_, name, &http::Request::QueryParam::name);
  if (found == given_->end()) return std::nullopt;
  return found->value;
}

}  // namespace vcp::rest
