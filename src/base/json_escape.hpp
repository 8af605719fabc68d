// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "vcp/base/scan.hpp"

namespace vcp::json {

/// The first byte from `at` on that cannot stand in a JSON string without a closer look: a quote, a
/// backslash, a control character or a byte beyond ASCII. `end` if there is none.
[[gnu::always_inline]] inline const char* skip_plain(const char* at, const char* end) {
  return skip_ascii_except<'"', '\\'>(at, end);
}

/// The length of the escape sequence that begins `text`, which begins with a backslash; 0 if it is
/// none of RFC 8259, section 7, or a surrogate without its other half.
[[nodiscard]] std::size_t escape_length(std::string_view text);

/// Appends a string's content with its escapes, which are good, resolved.
void append_resolved(std::string& out, std::string_view content);

}  // namespace vcp::json
