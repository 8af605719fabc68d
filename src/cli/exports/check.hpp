// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "claims.hpp"
#include "folder_reader.hpp"
#include "manifest.hpp"
#include "report.hpp"

/// Makes the checks of docs/reference/export-folders.md, except the replay.
namespace vcp::cli::exports {

struct FileList {
  std::vector<ListedFile> files;
  std::set<Digest> hashes;
  std::uint64_t size = 0;
  bool is_intact = true;  ///< whether the folder has all of the files
};

struct CheckedTask {
  Entry entry;
  std::optional<Claims> claims = {};     ///< unset if the receipt is missing or invalid
  std::optional<std::size_t> next = {};  ///< the position of the segment that continues this one
  std::shared_ptr<const FileList> given = {};    ///< null if it is not needed, or was not read
  std::shared_ptr<const FileList> written = {};  ///< likewise
  bool is_intact = false;   ///< whether the folder has everything that the task needs
  bool breaks_run = false;  ///< whether it cannot follow the segment that its entry continues
};

struct CheckedFolder {
  FolderReader reader;
  std::vector<CheckedTask> tasks = {};
  std::uint64_t largest_module_bytes = 0;
  Report report = {};
};

/// Checks a folder. Fails if its manifest is unusable or lacks the `expected` hash; all other
/// findings are in the report. Without a `policy`, the log is not checked.
[[nodiscard]] Result<CheckedFolder> check_folder(const std::string& path,
                                                 const std::optional<Digest>& expected,
                                                 const std::optional<log::TrustPolicy>& policy);

}  // namespace vcp::cli::exports
