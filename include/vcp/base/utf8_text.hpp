// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

// Cuts text between characters. The bytes need not be valid UTF-8.

namespace vcp {

/// Replaces each byte that belongs to no well-formed character with U+FFFD, as json::Writer does.
[[nodiscard]] std::string valid_utf8(std::string_view bytes);

/// Returns the longest start that ends between characters and has at most `limit` bytes after
/// valid_utf8().
[[nodiscard]] std::string_view utf8_prefix(std::string_view bytes, std::size_t limit);

/// Returns the longest end that begins between characters and has at most `limit` bytes after
/// valid_utf8().
[[nodiscard]] std::string_view utf8_suffix(std::string_view bytes, std::size_t limit);

/// Removes an incomplete character from the end, for bytes whose continuation is not at hand.
[[nodiscard]] std::string_view without_partial_end(std::string_view bytes);

/// Removes the rest of a character from the start, for bytes whose beginning is not at hand.
[[nodiscard]] std::string_view without_partial_start(std::string_view bytes);

}  // namespace vcp
