// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The most that a server can be configured to take. It enforces its own limit.
inline constexpr std::size_t kMaxModuleBytes = std::size_t{1} << 30;

inline constexpr std::size_t kMaxProvingKeyBytes = std::size_t{4} << 30;

/// The server's default limit for blobs.
inline constexpr std::size_t kMaxInputBytes = std::size_t{1} << 30;

/// A larger input is uploaded as a blob: it may not fit into a request, and reaches nodes that way
/// in any case.
inline constexpr std::size_t kMaxInlineInputBytes = std::size_t{64} << 10;

/// The whole of a file, or of standard input if `path` is "-"; at most `max_bytes`.
[[nodiscard]] Result<std::string> read_file(const std::string& path, std::size_t max_bytes);

/// The same of JSON that somebody saved, in UTF-8 without a byte-order mark however it was.
[[nodiscard]] Result<std::string> read_json_file(const std::string& path, std::size_t max_bytes);

/// Whether standard input is a file, a pipe or a socket: there to be read though nobody said so.
[[nodiscard]] bool has_standard_input();

/// All of such a standard input. A file is read from where it stands and left there, so that a loop
/// over its lines gets them all.
[[nodiscard]] Result<std::string> read_standard_input(std::size_t max_bytes);

}  // namespace vcp::cli
