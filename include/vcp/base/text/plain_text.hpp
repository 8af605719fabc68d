// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace vcp {

/// Returns the text as a single line that is safe to print. Line breaks, control characters,
/// bidirectional controls and malformed UTF-8 become escapes such as \n, \x1b and \u202e. Use it to
/// show untrusted text in a log or terminal.
[[nodiscard]] std::string plain_text(std::string_view text);

}  // namespace vcp
