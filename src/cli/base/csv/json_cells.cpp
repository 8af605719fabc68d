// SPDX-License-Identifier: Apache-2.0
#include "json_cells.hpp"

#include <array>
#include <set>

#include "vcp/base/json.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxColumnNameBytes = 256;

/// Collects the cells of an object that was parsed from `parsed`, a modified copy of `original`.
struct CellCollector {
  std::string_view original;
  std::string_view parsed;
  JsonCells cells = {};
  std::set<std::string> names = {};

  /// Returns false if the object does not fit into a table. The parser has limited its depth.
  bool add(const json::Value& object, const std::string& prefix) {
    for (const auto [member, value] : object) {
      std::string name = prefix + std::string(member);
      if (name.size() > kMaxColumnNameBytes) return false;
      if (value.is(json::Kind::object) && value.size() > 0) {
        if (!add(value, name + '.')) return false;
        continue;
      }
      if (cells.size() == kMaxJsonColumns || !names.insert(name).second) return false;
      cells.emplace_back(std::move(name), text_of(value));
    }
    return true;
  }

  [[nodiscard]] std::string text_of(const json::Value& value) const {
    if (value.is(json::Kind::null)) return {};
    if (auto text = value.as_string()) return std::move(*text);
    const std::string_view source = value.source();
    const auto offset = static_cast<std::size_t>(source.data() - parsed.data());
    return std::string(original.substr(offset, source.size()));
  }
};

}  // namespace

std::string with_finite_numbers(std::string_view text) {
  constexpr std::array<std::string_view, 2> kWords{"NaN", "Infinity"};
  std::string finite(text);
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') in_string = !in_string;
    if (in_string) {
      if (text[i] == '\\') ++i;
      continue;
    }
    for (const std::string_view word : kWords) {
      if (!text.substr(i).starts_with(word)) continue;
      finite.replace(i, word.size(), "0." + std::string(word.size() - 2, '0'));
    }
  }
  return finite;
}

std::optional<JsonCells> json_cells(std::string_view text) {
  const std::size_t start = text.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos || text[start] != '{') return std::nullopt;
  const std::string finite = with_finite_numbers(text);
  json::Document document;
  const auto object = document.parse(finite);
  CellCollector collector{.original = text, .parsed = finite};
  if (!object || !collector.add(*object, "")) return std::nullopt;
  return std::move(collector.cells);
}

}  // namespace vcp::cli
