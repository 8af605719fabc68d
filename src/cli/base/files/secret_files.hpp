// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Writes a file that only its owner can read, even if it replaces one that others could read.
[[nodiscard]] Result<> write_secret(const std::string& path, std::string_view bytes);

/// Copies STEM.ENDING to STEM.N.ENDING, with the first free N, and returns that path.
[[nodiscard]] Result<std::string> keep_copy(const std::string& path);

/// One of several files whose names differ only in their extension.
struct FileContent {
  std::string ending;  ///< such as ".proof.json"
  std::string_view bytes;
};

/// Writes a secret file that may contain a salt, and the public files that belong to it.
///
/// A lost salt cannot be recovered. So if a file with a salt would be overwritten, all the earlier
/// files are first renamed to STEM.N.ENDING, with the first free N, and a note is printed.
[[nodiscard]] Result<> write_keeping_salt(const std::string& stem, const FileContent& secret,
                                          const std::vector<FileContent>& others = {});

}  // namespace vcp::cli
