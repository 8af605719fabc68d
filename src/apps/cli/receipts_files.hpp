// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "cli/session.hpp"
#include "cli/task_files.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns the paths, sizes and hashes of the files, as a receipt's lists have them.
[[nodiscard]] std::vector<ListedFile> list_local_files(std::span<const LocalFile> files);

/// Returns the files that the task of a verified receipt was given. These are the files that
/// `arguments` of `--file` name. Those that a segment needs besides are downloaded into `folder`.
[[nodiscard]] Result<std::vector<LocalFile>> files_to_replay(
    Session& session, const json::Value& receipt, const std::vector<std::string>& arguments,
    const std::filesystem::path& folder);

}  // namespace vcp::cli
