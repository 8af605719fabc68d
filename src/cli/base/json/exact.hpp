// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/terminal/table.hpp"

/// Reads JSON whose exact bytes matter, such as receipts, proofs, salts and a task's arguments.
namespace vcp::cli {

/// Parses a response, which must outlive the document.
[[nodiscard]] Result<json::Value> read(json::Document& document, std::string_view response);

/// Returns the member at a dotted path, or "" if it is absent or null. Strings are returned without
/// quotes, and all other values as JSON.
[[nodiscard]] std::string text_at(const json::Value& object, std::string_view path);

/// Returns a table with one row per non-empty member, except members named `left_out`. Members of
/// nested objects are listed by their dotted paths.
[[nodiscard]] terminal::Table describe(const json::Value& object, std::string_view left_out);

/// Returns an unsigned integer member, or 0 if there is none. It may be a string of digits, as gas
/// that can pass 2^53 is in receipts.
[[nodiscard]] std::uint64_t integer_at(const json::Value& object, std::string_view name);

}  // namespace vcp::cli
