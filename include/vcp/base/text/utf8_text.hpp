// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

// Functions that cut text at character boundaries. The input need not be valid UTF-8.

namespace vcp {

/// Replaces each byte that is not part of a valid character with U+FFFD, as json::Writer does.
[[nodiscard]] std::string valid_utf8(std::string_view bytes);

/// Returns the longest prefix that ends at a character boundary and has at most `limit` bytes after
/// valid_utf8().
[[nodiscard]] std::string_view utf8_prefix(std::string_view bytes, std::size_t limit);

/// Returns the longest suffix that starts at a character boundary and has at most `limit` bytes
/// after valid_utf8().
[[nodiscard]] std::string_view utf8_suffix(std::string_view bytes, std::size_t limit);

/// Removes an incomplete character from the end. Use it when the following bytes are unavailable.
[[nodiscard]] std::string_view without_partial_end(std::string_view bytes);

/// Removes an incomplete character from the start. Use it when the preceding bytes are unavailable.
[[nodiscard]] std::string_view without_partial_start(std::string_view bytes);

}  // namespace vcp
