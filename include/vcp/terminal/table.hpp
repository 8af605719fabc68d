// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace vcp::terminal {

/// A text table with aligned columns, two spaces apart, whose lines can be truncated to a width.
class Table {
 public:
  explicit Table(std::vector<std::string> header) { rows_.push_back(std::move(header)); }

  /// Adds a row, which must have as many cells as the header. Control characters become spaces.
  void add(std::vector<std::string> cells);

  /// Renders the table, with a newline after each row. Lines longer than `width` are truncated with
  /// "…"; 0 means no limit. `colours` makes the header bold and colours states such as "failed".
  [[nodiscard]] std::string render(std::size_t width, bool colours = false) const;

  /// Renders the table with the width and colour support of standard output.
  [[nodiscard]] std::string render() const;

 private:
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace vcp::terminal
