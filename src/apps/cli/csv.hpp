// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// Comma-separated values (RFC 4180), and what spreadsheets make of them.
namespace vcp::cli {

struct Csv {
  std::vector<std::string> names;  ///< of the columns: the first row
  std::vector<std::vector<std::string>> rows;
  std::vector<std::size_t> lines;  ///< the line in which each row begins
  char separator = ',';
};

/// Reads a table that was typed or saved by a spreadsheet. Commas, semicolons or tabs separate its
/// cells, whichever the first row has most of. Empty rows and a title above the names are left out.
/// Anything that is not clear is `invalid`, with its line. read_numbers() interprets the cells.
[[nodiscard]] Result<Csv> read_csv(std::string_view bytes);

/// Appends a cell without a separator, in quotes if it needs them.
void append_csv_cell(std::string& out, std::string_view cell);

/// Appends a row, with quotes where a cell needs them.
void append_csv(std::string& out, const std::vector<std::string>& cells);

/// Returns whether the text is a decimal number, such as -1.5 or +3e5, and nothing else.
[[nodiscard]] bool is_plain_number(std::string_view text);

/// Returns whether the text is such a number with a comma in place of the point: 0,5 or 1,5E-05.
[[nodiscard]] bool has_decimal_comma(std::string_view text);

/// Puts an apostrophe before a cell that a spreadsheet would take for a formula. Numbers and other
/// text stay as they are.
[[nodiscard]] std::string escape_formula(std::string cell);

}  // namespace vcp::cli
