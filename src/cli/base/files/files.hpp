// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The largest module that a server can be configured to accept. Servers enforce their own limit.
inline constexpr std::size_t kMaxModuleBytes = std::size_t{1} << 30;

inline constexpr std::size_t kMaxProvingKeyBytes = std::size_t{4} << 30;

/// The server's default limit for blobs.
inline constexpr std::size_t kMaxInputBytes = std::size_t{1} << 30;

/// Larger inputs are uploaded as blobs: they may not fit in a request, and nodes receive them as
/// blobs anyway.
inline constexpr std::size_t kMaxInlineInputBytes = std::size_t{64} << 10;

/// Reads a whole file, or standard input if `path` is "-". Fails if it exceeds `max_bytes`.
[[nodiscard]] Result<std::string> read_file(const std::string& path, std::size_t max_bytes);

/// Reads a JSON file like read_file(), and converts it to UTF-8 without a byte-order mark.
[[nodiscard]] Result<std::string> read_json_file(const std::string& path, std::size_t max_bytes);

inline constexpr const char* kEncodingHelp =
    "the table's encoding if it is not Unicode: windows-1252 or latin-1";

/// Reads a table as UTF-8. `encoding` is the value of --encoding, which may be empty, and which a
/// byte-order mark overrides.
[[nodiscard]] Result<std::string> read_table_file(const std::string& path, std::size_t max_bytes,
                                                  const std::string& encoding);

/// Returns the sorted names of a folder's files, except the hidden ones. Fails if there are none.
[[nodiscard]] Result<std::vector<std::string>> list_input_folder(const std::string& path);

/// Returns whether standard input is a file, a pipe or a socket, and so can be read implicitly.
[[nodiscard]] bool has_standard_input();

/// Reads the rest of standard input. If it is a file, restores the offset afterwards, so that a
/// shell loop over its lines still sees them all.
[[nodiscard]] Result<std::string> read_standard_input(std::size_t max_bytes);

}  // namespace vcp::cli
