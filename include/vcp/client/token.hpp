// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::client {

/// A bearer token, and the fingerprint of the only authority whose servers may receive it.
struct Token {
  std::string secret = {};
  std::optional<Digest> authority = {};

  friend bool operator==(const Token&, const Token&) = default;
};

/// Returns the secret if there is no authority, and otherwise `vcpca_FINGERPRINT_SECRET_CHECK`. The
/// fingerprint is in hexadecimal. CHECK is the first 8 hexadecimal digits of the SHA-256 of
/// everything before the last underscore.
[[nodiscard]] std::string to_text(const Token& token);

/// Parses the result of to_text(). Fails with `invalid` if a token with a fingerprint is cut off or
/// damaged. The error does not show the token.
[[nodiscard]] Result<Token> parse_token(std::string_view text);

/// Extracts the token from the contents of a file, secret or variable. Ignores line endings,
/// byte-order marks, quotes and a leading "Bearer", and accepts the UTF-16 that PowerShell writes.
/// Returns "" if there is no token.
[[nodiscard]] std::string find_token(std::string_view text);

/// Reads the text of a token from a file, and checks that it parses. The error names the file.
[[nodiscard]] Result<std::string> read_token_file(const std::string& path);

}  // namespace vcp::client
