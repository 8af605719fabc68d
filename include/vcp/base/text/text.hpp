// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp {

/// Converts file contents to UTF-8 without a byte-order mark. Windows editors and shells may add
/// such a mark, or write UTF-16. Returns a view of `converted` if the text had to be transcoded,
/// and otherwise of `bytes`. The text must start with an ASCII character, as JSON does.
[[nodiscard]] std::string_view as_utf8(std::string_view bytes, std::string& converted);

/// Reads a text file or pipe, and converts it with as_utf8(). Fails with `io`, or with `too_large`
/// if it exceeds `max_bytes`. The error names the path.
[[nodiscard]] Result<std::string> read_text_file(const std::string& path, std::size_t max_bytes);

/// Returns the reason why as_utf8() would change the text, such as "is UTF-16", or "" if none.
[[nodiscard]] std::string_view foreign_encoding(std::string_view bytes);

}  // namespace vcp
