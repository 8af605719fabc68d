// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace vcp::cli {

/// The columns that outputs in JSON add to a table of results, in the order of their appearance.
class JsonColumns {
 public:
  /// The cells of a row, each with its column.
  using Row = std::vector<std::pair<std::size_t, std::string>>;

  /// Returns the cells in the output of the task with this index.
  [[nodiscard]] Row read(std::string_view output, std::uint64_t index);

  /// Returns the headings for a table of this many rows, and warns about outputs that were not
  /// split. A name that is `taken` gets the prefix `output.`. Returns none if they are too many.
  [[nodiscard]] std::vector<std::string> headings(const std::set<std::string>& taken,
                                                  std::size_t rows) const;

 private:
  std::vector<std::string> names_;
  std::unordered_map<std::string, std::size_t> columns_;
  std::optional<std::uint64_t> first_unsplit_;
  bool expects_json_ = false;
};

}  // namespace vcp::cli
