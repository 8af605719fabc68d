// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "csv.hpp"
#include "vcp/base/result.hpp"

/// Interprets the cells of a parameter table. Each warning begins with its line number.
namespace vcp::cli {

/// Returns whether the text is a number written with a typographic minus or a dash instead of "-".
[[nodiscard]] bool has_typographic_minus(std::string_view text);

/// Removes a first column without a heading if it is empty, or only counts the rows from 0 or 1.
void drop_row_numbers(Csv& csv);

/// Converts numbers from the form that spreadsheets display to the form that programs parse. Unless
/// commas separate the cells, "0,5" becomes "0.5". Returns warnings about ambiguous cells, at most
/// one per column. Fails with `invalid` if a number cannot be interpreted.
[[nodiscard]] Result<std::vector<std::string>> read_numbers(Csv& csv);

/// Returns warnings about rows that look like totals, units or headers, about spreadsheet error
/// values, and about text in numeric columns. Call it after read_numbers().
[[nodiscard]] std::vector<std::string> find_odd_rows(const Csv& csv);

}  // namespace vcp::cli
