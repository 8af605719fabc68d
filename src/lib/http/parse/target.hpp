// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace vcp::http {

/// The path and query of a request target (RFC 9112, section 3.2), not yet decoded.
struct Target {
  std::string_view path;   ///< begins with a slash, or is "*"
  std::string_view query;  ///< without the question mark
};

/// Parses origin-form, absolute-form (http and https) or "*" into views of `target`. Returns
/// nullopt for anything else, such as authority-form, a fragment, or a character that is not
/// visible ASCII.
[[nodiscard]] std::optional<Target> parse_target(std::string_view target);

/// Decodes percent-encoding (RFC 3986, section 2.1) into `out`, reusing its memory. Returns false
/// if a percent sign is not followed by two hex digits, or if the result contains NUL or is not
/// UTF-8. Set `plus_is_space` when decoding a query.
[[nodiscard]] bool percent_decode(std::string_view text, bool plus_is_space, std::string& out);

}  // namespace vcp::http
