// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/fields.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "vcp/base/text/encoding.hpp"

namespace vcp::protocol {

using json::Kind;
using json::Value;

[[gnu::cold, gnu::noinline]] void FieldErrors::add(std::string pointer, std::string detail) {
  ++count_;
  if (errors_.size() < kMaxKept) errors_.push_back({std::move(pointer), std::move(detail)});
}

void FieldErrors::add_cause(FieldError entry) { errors_.push_back(std::move(entry)); }

Result<> FieldErrors::result() const {
  if (errors_.empty()) return {};
  const FieldError& first = errors_.front();
  std::string message = first.pointer + ": " + first.detail;
  if (count_ > 1) message += ", and " + std::to_string(count_ - 1) + " more";
  return std::unexpected(
      Error{.code = Code::invalid, .message = std::move(message), .fields = errors_});
}

Fields::Fields(Value value, FieldErrors& errors, Strictness strictness)
    : errors_(errors), strictness_(strictness) {
  list_members(value);
}

Fields::Fields(Value value, const Fields& outer, std::string_view name,
               std::optional<std::size_t> index)
    : outer_(&outer),
      name_(name),
      index_(index),
      errors_(outer.errors_),
      strictness_(outer.strictness_) {
  list_members(value);
}

[[gnu::flatten]] void Fields::list_members(Value value) {
  if (!value.is(Kind::object)) return errors_.add(own_pointer(), "must be an object");
  members_.reserve(value.size());
  for (const json::Item& item : value) {
    if (strictness_ != Strictness::strict && item.value.is(Kind::null)) continue;
    if (members_.size() == members_.capacity()) std::unreachable();
    members_.emplace_back(item.name, item.value, false);
    names_ |= json::name_bit(item.name);
  }
}

[[gnu::flatten]] std::size_t Fields::position(std::string_view name) const {
  return static_cast<std::size_t>(std::ranges::find(members_, name, &Member::name) -
                                  members_.begin());
}

[[gnu::always_inline]] inline Fields::Member* Fields::find(std::string_view name) {
  for (Member& member : members_) {
    if (member.name != name) continue;
    member.read = true;
    return &member;
  }
  return nullptr;
}

std::optional<Value> Fields::value(std::string_view name) {
  const Member* member = find(name);
  return member ? std::optional(member->value) : std::nullopt;
}

std::optional<std::string_view> Fields::view(std::string_view name, Range<std::size_t> length,
                                             std::string& resolved) {
  const Member* member = find(name);
  if (!member) return std::nullopt;
  auto text = member->value.as_plain_string();
  if (!text && member->value.is(Kind::string)) text = resolved = *member->value.as_string();
  if (!text) {
    fail(name, "must be a string");
  } else if (text->size() < length.least || text->size() > length.greatest) {
    fail(name, length.least == 0
                   ? fmt::format("must be at most {} bytes long", length.greatest)
                   : fmt::format("must be {} to {} bytes long", length.least, length.greatest));
    text.reset();
  }
  return text;
}

std::optional<std::string> Fields::text(std::string_view name, Range<std::size_t> length) {
  std::string resolved;
  const auto text = view(name, length, resolved);
  return text ? std::optional<std::string>(*text) : std::nullopt;
}

std::optional<bool> Fields::boolean(std::string_view name) {
  const Member* member = find(name);
  if (!member) return std::nullopt;
  const auto value = member->value.as_bool();
  if (!value) fail(name, "must be true or false");
  return value;
}

std::optional<std::uint64_t> Fields::integer(std::string_view name, Range<std::uint64_t> range) {
  const Member* member = find(name);
  if (!member) return std::nullopt;
  const auto value = member->value.as_uint64();
  if (!value || *value < range.least || *value > range.greatest) {
    fail(name, fmt::format("must be an integer from {} to {}", range.least, range.greatest));
    return std::nullopt;
  }
  return value;
}

std::optional<double> Fields::number(std::string_view name, Range<double> range) {
  const Member* member = find(name);
  if (!member) return std::nullopt;
  const auto value = member->value.as_double();
  if (!value || *value < range.least || *value > range.greatest) {
    constexpr double kMax = std::numeric_limits<double>::max();
    std::string range_text;
    if (range.greatest != kMax) {
      range_text = fmt::format(" from {} to {}", range.least, range.greatest);
    } else if (range.least != -kMax) {
      range_text = fmt::format(" of at least {}", range.least);
    }
    const bool is_text = member->value.is(Kind::string);
    fail(name, "must be a number" + range_text + (is_text ? ", not a string" : ""));
    return std::nullopt;
  }
  return value;
}

std::optional<std::size_t> Fields::choice(std::string_view name,
                                          std::span<const std::string_view> names) {
  std::string resolved;
  const auto text = view(name, {0, kMaxName}, resolved);
  if (!text) return std::nullopt;
  const auto found = std::ranges::find(names, *text);
  if (found != names.end()) return static_cast<std::size_t>(found - names.begin());
  std::string wanted;
  for (const std::string_view each : names)
    wanted += (wanted.empty() ? "" : ", ") + std::string(each);
  fail(name, "must be one of " + wanted);
  return std::nullopt;
}

std::optional<Digest> Fields::digest(std::string_view name) {
  std::string resolved;
  const auto text = view(name, {0, kMaxName}, resolved);
  if (!text) return std::nullopt;
  const auto digest = Digest::parse(*text);
  if (!digest) fail(name, "must be \"sha256:\" and 64 hex digits");
  return digest;
}

std::optional<std::string> Fields::base64(std::string_view name) {
  std::string resolved;
  const auto text = view(name, {0, std::numeric_limits<std::size_t>::max()}, resolved);
  if (!text) return std::nullopt;
  auto bytes = from_base64(*text);
  if (!bytes) fail(name, "is not base64 (the standard alphabet, padded)");
  return bytes;
}

std::optional<Time> Fields::time(std::string_view name) {
  std::string resolved;
  const auto text = view(name, {0, kMaxName}, resolved);
  if (!text) return std::nullopt;
  const auto time = parse_rfc3339(*text);
  if (!time) fail(name, "must be a time such as 2026-01-31T09:30:00Z");
  return time;
}

std::optional<Fields> Fields::object(std::string_view name) {
  const Member* member = find(name);
  if (!member) return std::nullopt;
  if (!member->value.is(Kind::object)) {
    fail(name, "must be an object");
    return std::nullopt;
  }
  return std::optional<Fields>(std::in_place, member->value, *this, name);
}

std::vector<std::string_view> Fields::unread() const {
  // The caller looks up each name, which takes time quadratic in their number.
  constexpr std::size_t kMaxFreeMembers = 256;
  if (members_.size() > kMaxFreeMembers) {
    errors_.add(own_pointer(), fmt::format("must have at most {} members", kMaxFreeMembers));
    return {};
  }
  std::vector<std::string_view> names;
  for (const Member& member : members_) {
    if (!member.read) names.push_back(member.name);
  }
  return names;
}

[[gnu::cold, gnu::noinline]] void Fields::fail(std::string_view name, std::string detail) {
  errors_.add(pointer(name), std::move(detail));
}

[[gnu::noinline]] std::string Fields::own_pointer() const {
  if (outer_ == nullptr) return {};
  const std::string member = outer_->pointer(name_);
  return index_ ? json::pointer(member, *index_) : member;
}

std::string Fields::pointer(std::string_view name) const {
  return json::pointer(own_pointer(), name);
}

void Fields::finish() {
  if (strictness_ == Strictness::lenient) return;
  for (const Member& member : members_) {
    if (!member.read) fail(member.name, "unknown member");
  }
}

bool consists_of_name_characters(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.contains(c);
  });
}

}  // namespace vcp::protocol
