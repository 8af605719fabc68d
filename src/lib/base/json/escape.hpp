// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "vcp/base/text/scan.hpp"

namespace vcp::json {

/// Returns the first byte in [at, end) that needs special handling in a JSON string: a quote, a
/// backslash, a control character or a non-ASCII byte. Returns `end` if there is none.
[[gnu::always_inline]] inline const char* skip_plain(const char* at, const char* end) {
  return skip_ascii_except<'"', '\\'>(at, end);
}

/// Returns the length of the escape sequence at the start of `text`, which must be a backslash.
/// Returns 0 for an invalid escape (RFC 8259, section 7) or an unpaired surrogate.
[[nodiscard]] std::size_t escape_length(std::string_view text);

/// Appends a string's content with its escapes resolved. The escapes must be valid.
void append_resolved(std::string& out, std::string_view content);

}  // namespace vcp::json
