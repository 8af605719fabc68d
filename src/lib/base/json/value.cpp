// SPDX-License-Identifier: Apache-2.0
#include <limits>

#include "escape.hpp"
#include "number.hpp"
#include "vcp/base/json.hpp"

namespace vcp::json {

std::optional<std::int64_t> Value::as_int64() const {
  if (!is(Kind::number)) return std::nullopt;
  const std::optional<Integer> integer = to_integer(source());
  if (!integer) return std::nullopt;
  constexpr auto kMax = std::uint64_t{std::numeric_limits<std::int64_t>::max()};
  if (integer->magnitude > kMax + (integer->negative ? 1 : 0)) return std::nullopt;
  // Negate as unsigned before converting, so that the minimum value needs no special case.
  return static_cast<std::int64_t>(integer->negative ? 0 - integer->magnitude : integer->magnitude);
}

[[gnu::flatten]] std::optional<std::uint64_t> Value::as_uint64() const {
  if (!is(Kind::number)) return std::nullopt;
  const std::optional<Integer> integer = to_integer(source());
  if (!integer || integer->negative) return std::nullopt;
  return integer->magnitude;
}

std::optional<double> Value::as_double() const {
  if (!is(Kind::number)) return std::nullopt;
  return to_double(source());
}

std::optional<std::string> Value::as_string() const {
  if (!is(Kind::string)) return std::nullopt;
  const Document::Node& node = document_->nodes_[node_];
  const std::string_view content = node.content(document_->text_);
  if (!node.escaped) return std::string(content);
  std::string text;
  append_resolved(text, content);
  return text;
}

[[gnu::flatten]] std::optional<Value> Value::find(std::string_view name) const {
  if (!is(Kind::object)) return std::nullopt;
  for (const Item item : *this) {
    if (item.name == name) return item.value;
  }
  return std::nullopt;
}

std::string Value::string_at(std::string_view name) const {
  const std::optional<Value> member = find(name);
  return member ? member->as_string().value_or("") : "";
}

}  // namespace vcp::json
