// SPDX-License-Identifier: Apache-2.0
#include "toml_values.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "vcp/base/json.hpp"

namespace vcp {
namespace {

/// Returns the shortest text that parses back to `value`.
std::string shortest(double value) {
  std::array<char, 32> digits;
  const auto [end, error] = std::to_chars(digits.data(), digits.data() + digits.size(), value);
  return {digits.data(), end};
}

bool is_only_a_placeholder(const std::string& text) {
  return text.size() > 2 && text.starts_with('{') && text.ends_with('}') &&
         text.find_first_of("{}\"\\", 1) == text.size() - 1;
}

bool write_json(json::Writer& writer, const toml::node& node, int depth) {
  if (depth > kMaxJsonNesting) return false;
  if (const auto* array = node.as_array()) {
    writer.begin_array();
    for (const toml::node& element : *array) {
      if (!write_json(writer, element, depth + 1)) return false;
    }
    writer.end_array();
    return true;
  }
  if (const auto* table = node.as_table()) {
    writer.begin_object();
    for (const auto& [key, member] : in_file_order(*table)) {
      writer.key(key);
      if (!write_json(writer, *member, depth + 1)) return false;
    }
    writer.end_object();
    return true;
  }
  const std::optional<std::string> text = text_of(node);
  if (!text || !std::isfinite(node.value_or(0.0))) return false;
  if (node.is_string() && !is_only_a_placeholder(*text)) {
    writer.string(*text);
  } else {
    writer.raw(*text);
  }
  return true;
}

}  // namespace

std::vector<TomlEntry> in_file_order(const toml::table& table) {
  std::vector<TomlEntry> entries;
  for (const auto& [key, node] : table) entries.emplace_back(key.str(), &node);
  std::ranges::sort(entries, [](const TomlEntry& a, const TomlEntry& b) {
    return a.second->source().begin < b.second->source().begin;
  });
  return entries;
}

std::optional<std::string> text_of(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* integer = node.as_integer()) return std::to_string(integer->get());
  if (const auto* real = node.as_floating_point()) return shortest(real->get());
  if (const auto* boolean = node.as_boolean()) return boolean->get() ? "true" : "false";
  return std::nullopt;
}

std::optional<std::string> json_of(const toml::node& node) {
  std::string text;
  if (json::Writer writer(text); !write_json(writer, node, 0)) return std::nullopt;
  return text;
}

}  // namespace vcp
