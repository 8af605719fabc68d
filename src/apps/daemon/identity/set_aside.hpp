// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "daemon/identity/data_directory.hpp"
#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

/// A coordinator removes the content that its records do not refer to. If the records are not those
/// that the content was stored for, it first keeps the content in a directory below `set-aside/`.
namespace vcp::daemon {

/// Creates a new directory below `set-aside/`, named after the time.
[[nodiscard]] Result<std::filesystem::path> make_set_aside(const DataDirectory& directory);

/// Puts hard links to all content into `target`, so that it takes no space of its own yet.
[[nodiscard]] Result<> set_content_aside(const DataDirectory& directory,
                                         const std::filesystem::path& target);

/// Returns where the replica's records can be moved: into `target`, or a place of the same name on
/// the replica's own file system.
[[nodiscard]] std::filesystem::path place_for_replica(const DataDirectory& directory,
                                                      const std::filesystem::path& target);

struct ContentMatch {
  bool has_files = false;       ///< in the content directory
  bool has_references = false;  ///< in the records
  bool has_common = false;      ///< the records refer to at least one of the files
};

[[nodiscard]] Result<ContentMatch> match_content(const DataDirectory& directory,
                                                 const store::Backend& records);

}  // namespace vcp::daemon
