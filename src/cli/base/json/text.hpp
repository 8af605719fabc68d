// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

/// Converts between JSON text and nlohmann values, without exceptions.
namespace vcp::cli {

/// A JSON value whose objects keep the order of their members.
using Json = nlohmann::ordered_json;

/// The limit on nesting. A response wraps JSON that the server accepted in a few more levels.
inline constexpr int kMaxJsonDepth = 64;

/// Parses untrusted text in linear time. A number beyond the range of a double becomes null. Fails
/// with `malformed` and the byte offset. Accepts a byte-order mark, duplicate names and a NUL after
/// the value, so use json::Document to tell whether a file is damaged.
[[nodiscard]] Result<Json> parse_json(std::string_view text);

/// Returns a value that to_text() writes as exactly `text`, which must be valid JSON.
[[nodiscard]] Json raw_json(std::string_view text);

/// Serialises a value compactly. Malformed UTF-8 becomes U+FFFD.
[[nodiscard]] std::string to_text(const Json& value);

}  // namespace vcp::cli
