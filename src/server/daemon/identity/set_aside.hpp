// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "data_directory.hpp"
#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

/// A coordinator removes content that its records do not refer to. If the content was stored for
/// different records, the coordinator first preserves it in a directory under `set-aside/`.
namespace vcp::daemon {

/// Creates a new directory under `set-aside/`, named after the current time.
[[nodiscard]] Result<std::filesystem::path> make_set_aside(const DataDirectory& directory);

/// Creates hard links to all content in `target`, which initially take no extra space.
[[nodiscard]] Result<> set_content_aside(const DataDirectory& directory,
                                         const std::filesystem::path& target);

/// Returns the path to which the replica's records can be moved: inside `target`, or a directory
/// with a matching name on the replica's own file system.
[[nodiscard]] std::filesystem::path place_for_replica(const DataDirectory& directory,
                                                      const std::filesystem::path& target);

struct ContentMatch {
  bool has_files = false;       ///< the content directory contains files
  bool has_references = false;  ///< the records refer to content
  bool has_common = false;      ///< the records refer to at least one of the files
};

[[nodiscard]] Result<ContentMatch> match_content(const DataDirectory& directory,
                                                 const store::Backend& records);

}  // namespace vcp::daemon
