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

/// Returns whether the task of a receipt was given exactly these files.
[[nodiscard]] bool are_files_of(const json::Value& receipt, std::span<const ListedFile> files);

/// Returns the server's list of the files that a segment was given. Fails with `conflict` if the
/// server no longer has them, or does not hand them out.
[[nodiscard]] Result<std::vector<ListedFile>> list_given_files(Session& session,
                                                               const std::string& task);

/// Returns the files that the task of a verified receipt was given. These are the files that
/// `arguments` of `--file` name. Those that a segment needs besides are downloaded into `folder`.
[[nodiscard]] Result<std::vector<LocalFile>> files_to_replay(
    Session& session, const json::Value& receipt, const std::vector<std::string>& arguments,
    const std::filesystem::path& folder);

}  // namespace vcp::cli
