// SPDX-License-Identifier: Apache-2.0
#include "exact.hpp"

#include <algorithm>

#include "text.hpp"
#include "vcp/base/text/number.hpp"

namespace vcp::cli {

namespace {

std::optional<json::Value> at(const json::Value& object, std::string_view path) {
  std::optional<json::Value> value = object;
  while (value && !path.empty()) {
    std::size_t dot = std::min(path.find('.'), path.size());
    value = value->find(path.substr(0, dot));
    path.remove_prefix(std::min(dot + 1, path.size()));
  }
  return value;
}

std::string text_of(const json::Value& value) {
  if (value.is(json::Kind::null)) return {};
  if (auto text = value.as_string()) return *text;
  return std::string(value.source());
}

void describe_members(const json::Value& object, const std::string& path, std::string_view left_out,
                      terminal::Table& table) {
  for (const auto& [name, value] : object) {
    std::string full_name = path + std::string(name);
    if (value.is(json::Kind::object)) {
      describe_members(value, full_name + ".", left_out, table);
    } else if (name != left_out && !text_of(value).empty()) {
      table.add({full_name, text_of(value)});
    }
  }
}

}  // namespace

Result<json::Value> read(json::Document& document, std::string_view response) {
  return document.parse(response, kMaxJsonDepth);
}

std::string text_at(const json::Value& object, std::string_view path) {
  auto value = at(object, path);
  return value ? text_of(*value) : std::string();
}

terminal::Table describe(const json::Value& object, std::string_view left_out) {
  terminal::Table table({"MEMBER", "VALUE"});
  describe_members(object, {}, left_out, table);
  return table;
}

std::uint64_t integer_at(const json::Value& object, std::string_view name) {
  const auto member = object.find(name);
  if (!member) return 0;
  const auto digits = member->as_plain_string();
  return (digits ? leading_number(*digits) : member->as_uint64()).value_or(0);
}

}  // namespace vcp::cli
