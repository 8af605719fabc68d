// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::client {

/// Extracts the token from the contents of a file, secret or variable. Ignores line endings,
/// byte-order marks, quotes and a leading "Bearer", and accepts the UTF-16 that PowerShell writes.
/// Returns "" if there is no token.
[[nodiscard]] std::string find_token(std::string_view text);

/// Reads the token from a file. The error names the file.
[[nodiscard]] Result<std::string> read_token_file(const std::string& path);

}  // namespace vcp::client
