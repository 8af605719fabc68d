// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace vcp::cli {

/// The maximum number of columns that JSON outputs add to a table.
inline constexpr std::size_t kMaxJsonColumns = 1'000;

/// Pairs of column names and cells.
using JsonCells = std::vector<std::pair<std::string, std::string>>;

/// Replaces the words that Python writes for numbers that are not finite with zeros. The text keeps
/// its length, so that the original spelling of any value is found at the same offset.
[[nodiscard]] std::string with_finite_numbers(std::string_view text);

/// Returns a cell for each member of a JSON object. Members of nested objects are named like
/// `fit.slope`. Strings lose their quotes, null is empty, and other values keep their spelling,
/// including Python's NaN and Infinity. Returns nullopt if the text is not an object, or if its
/// names are too many, too long or not unique.
[[nodiscard]] std::optional<JsonCells> json_cells(std::string_view text);

}  // namespace vcp::cli
