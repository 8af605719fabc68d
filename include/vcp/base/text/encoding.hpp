// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

// Binary data is held in std::string and std::string_view throughout.
namespace vcp {

/// Encodes bytes as lower-case hexadecimal.
[[nodiscard]] std::string to_hex(std::string_view bytes);
void append_hex(std::string& out, std::string_view bytes);

/// Writes two hex digits per byte to `out`, and returns a pointer past the last digit.
char* write_hex(char* out, std::string_view bytes);

/// Parses hexadecimal of either case. Returns nullopt if the text is malformed.
[[nodiscard]] std::optional<std::string> from_hex(std::string_view text);

/// Parses hexadecimal into `bytes`. Returns false unless the text is valid and fills it exactly.
[[nodiscard]] bool read_hex(std::string_view text, std::span<std::uint8_t> bytes);
[[nodiscard]] bool read_lower_hex(std::string_view text, std::span<std::uint8_t> bytes);

/// Encodes bytes as standard base64 with padding (RFC 4648, section 4).
[[nodiscard]] std::string to_base64(std::string_view bytes);

/// Appends the base64 encoding of `bytes` to `out`.
void append_base64(std::string& out, std::string_view bytes);

/// Parses padded base64 strictly: no white space, no URL alphabet, and no stray bits in the last
/// digit. Returns nullopt if the text is malformed.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

/// Returns whether the bytes are well-formed UTF-8, with no surrogates or overlong forms.
[[nodiscard]] bool is_utf8(std::string_view bytes);

}  // namespace vcp
