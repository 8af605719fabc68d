// SPDX-License-Identifier: Apache-2.0
#include "json_columns.hpp"

#include "base/output/warning.hpp"
#include "json_cells.hpp"

namespace vcp::cli {

JsonColumns::Row JsonColumns::read(std::string_view output, std::uint64_t index) {
  if (names_.size() > kMaxJsonColumns) return {};
  std::optional<JsonCells> cells = json_cells(output);
  expects_json_ = expects_json_ || cells || output.starts_with("{\"");
  if (!cells) {
    if (!first_unsplit_) first_unsplit_ = index;
    return {};
  }
  Row row;
  for (auto& [name, cell] : *cells) {
    const auto [entry, is_new] = columns_.try_emplace(name, names_.size());
    if (is_new) names_.push_back(name);
    row.emplace_back(entry->second, std::move(cell));
  }
  return row;
}

std::vector<std::string> JsonColumns::headings(const std::set<std::string>& taken,
                                               std::size_t rows) const {
  constexpr std::uint64_t kMaxJsonCells = 100'000'000;
  if (names_.size() > kMaxJsonColumns || std::uint64_t{rows} * names_.size() > kMaxJsonCells) {
    print_warning("the outputs have too many different JSON members, so these get no columns");
    return {};
  }
  if (expects_json_ && first_unsplit_) {
    print_warning("the output of task " + std::to_string(*first_unsplit_) +
                  " is not one JSON object of at most " + std::to_string(kMaxJsonColumns) +
                  " values; such outputs are only in the column 'output'");
  }
  std::set<std::string> used = taken;
  used.insert(names_.begin(), names_.end());
  std::vector<std::string> headings = names_;
  for (std::string& name : headings) {
    if (!name.empty() && !taken.contains(name)) continue;
    do {
      name.insert(0, "output.");
    } while (!used.insert(name).second);
  }
  return headings;
}

}  // namespace vcp::cli
