// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// Comma-separated values (RFC 4180), including the dialects that spreadsheets write.
namespace vcp::cli {

/// The name for a first column without a heading, in which pandas and R write the rows' labels.
inline constexpr const char* kRowName = "row_name";

struct Csv {
  std::vector<std::string> names;  ///< column names, from the first row
  std::vector<std::vector<std::string>> rows;
  std::vector<std::size_t> lines;  ///< the line on which each row begins
  /// Says which rows of texts have too few or too many cells, by their line. They keep no cells.
  std::map<std::size_t, std::string> flaws;
  char separator = ',';
  bool has_row_names = false;  ///< whether the first column had no heading
};

/// A table of texts is read literally, because texts have all kinds of punctuation: its first row
/// is the header, cells keep their spaces, and only blank lines are skipped. In a single column, a
/// blank line above the last text is an empty cell. In `unquoted_texts`, a quote is a character
/// like any other.
enum class CsvCells : std::uint8_t { values, texts, unquoted_texts };

/// Parses a table written by hand or saved by a spreadsheet. The separator is a comma, semicolon or
/// tab, whichever is most frequent in the first row, unless it is given. Skips empty rows and a
/// title above the header. Ambiguous input fails with `invalid` and its line number. read_numbers()
/// interprets the cells.
[[nodiscard]] Result<Csv> read_csv(std::string_view bytes, CsvCells kind = CsvCells::values,
                                   std::optional<char> separator = {});

/// Appends a cell without a separator, in quotes if it needs them.
void append_csv_cell(std::string& out, std::string_view cell);

/// Appends a row, with quotes where a cell needs them.
void append_csv(std::string& out, const std::vector<std::string>& cells);

/// Returns whether the text is a decimal number, such as -1.5 or +3e5, and nothing else.
[[nodiscard]] bool is_plain_number(std::string_view text);

/// Returns whether the text is a decimal number with a comma in place of the point: 0,5 or 1,5E-05.
[[nodiscard]] bool has_decimal_comma(std::string_view text);

/// Prefixes a cell with an apostrophe if a spreadsheet would treat it as a formula. Numbers, which
/// include -inf and -nan, and other text are returned unchanged.
[[nodiscard]] std::string escape_formula(std::string cell);

}  // namespace vcp::cli
