// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "vcp/base/result.hpp"

/// Keeps the files that results replace or delete for a week, so that a user can recover them.
namespace vcp::cli::exec {

/// Returns the folder of the saved files, and creates it if necessary.
[[nodiscard]] Result<std::filesystem::path> recovery_folder();

/// Saves the regular files among these paths, and removes the saved files that have expired. Warns
/// if the rest takes much room, but never removes a file early.
[[nodiscard]] Result<> save_old_files(std::set<std::string> paths, const std::string& task_id);

}  // namespace vcp::cli::exec
