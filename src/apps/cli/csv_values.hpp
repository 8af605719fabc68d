// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/csv.hpp"
#include "vcp/base/result.hpp"

/// What the cells of a table of parameters mean. Each warning begins with the line that it is
/// about.
namespace vcp::cli {

/// Returns whether the text is a number but for a typographic minus sign or a dash in place of "-".
[[nodiscard]] bool has_typographic_minus(std::string_view text);

/// Rewrites numbers from the form that spreadsheets show to the one that programs read. Unless
/// commas separate the cells, "0,5" becomes "0.5". Returns warnings, at most one for each column,
/// about cells that may have been meant otherwise. A number that cannot be read is `invalid`.
[[nodiscard]] Result<std::vector<std::string>> read_numbers(Csv& csv);

/// Returns warnings about rows that seem to be totals, units or headings, about errors of
/// spreadsheets, and about text in columns of numbers. Call it after read_numbers().
[[nodiscard]] std::vector<std::string> find_odd_rows(const Csv& csv);

}  // namespace vcp::cli
