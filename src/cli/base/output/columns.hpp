// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/json/text.hpp"
#include "vcp/base/result.hpp"

/// Shows the items of a list as a table. A value of any type can be shown, so a server that sends
/// something unexpected causes no error here.
namespace vcp::cli {

/// Formats a string without quotes, null as "", and any other value as JSON.
[[nodiscard]] std::string as_text(const Json& value);

/// Rounds a number to one decimal place. Returns "-" for any other value.
[[nodiscard]] std::string as_rounded(const Json& value);

/// Formats the time elapsed since a timestamp.
[[nodiscard]] std::string as_age(const Json& value);

[[nodiscard]] std::string as_short_hash(const Json& value);

/// Formats an object as "alpha=0.1, file=north.csv".
[[nodiscard]] std::string as_pairs(const Json& value);

using CellFormat = std::string (*)(const Json& value);

/// Formats the value at a JSON pointer (RFC 6901), or null if there is none.
[[nodiscard]] std::string cell(const Json& item, std::string_view pointer,
                               CellFormat format = as_text);

struct Column {
  std::string_view heading;
  std::string_view pointer;  ///< locates the value in an item; "" is the whole item
  CellFormat format = as_text;
};

using Columns = std::span<const Column>;

/// Returns the columns that `vcp nodes` and `vcp top` share.
[[nodiscard]] Columns node_columns();

/// Renders JSON items as a table, truncated to the width of the terminal.
[[nodiscard]] Result<std::string> table_of(const std::vector<std::string>& items, Columns columns);

}  // namespace vcp::cli
