// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns the paths, sizes and hashes of the files, in the form used by receipts.
[[nodiscard]] std::vector<ListedFile> list_local_files(std::span<const LocalFile> files);

/// Returns whether the task of a receipt was given exactly these files.
[[nodiscard]] bool files_match_receipt(const json::Value& receipt,
                                       std::span<const ListedFile> files);

/// Returns the server's list of the files that a segment was given. Fails with `conflict` if the
/// server no longer has them, or is too old to serve them.
[[nodiscard]] Result<std::vector<ListedFile>> list_given_files(Session& session,
                                                               const std::string& task);

/// Returns the route of a file that a task was `given`, or else wrote.
[[nodiscard]] std::string task_file_target(const std::string& task, const std::string& path,
                                           bool given);

/// Streams a download that should have at most `size` bytes to `sink`.
[[nodiscard]] Result<> download_content(Session& session, const std::string& target,
                                        std::uint64_t size, const client::Sink& sink);

/// Returns the server's list of the files that a task was `given`, or else wrote.
[[nodiscard]] Result<std::vector<ListedFile>> list_task_files(Session& session,
                                                              const std::string& task, bool given);

/// Returns the input files for replaying the task of a verified receipt. `arguments` are the values
/// of `--file`. Any other files that a segment needs are downloaded into `folder`.
[[nodiscard]] Result<std::vector<LocalFile>> files_to_replay(
    Session& session, const json::Value& receipt, const std::vector<std::string>& arguments,
    const std::filesystem::path& folder);

}  // namespace vcp::cli
