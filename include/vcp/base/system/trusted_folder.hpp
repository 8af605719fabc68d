// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/result.hpp"

// Folders for secrets and for machine code. All functions fail with `forbidden` if another user
// than root could write to the folder, or replace any folder or link on the way to it.
namespace vcp {

/// Creates what is missing, and returns the absolute path without links.
[[nodiscard]] Result<std::filesystem::path> open_trusted_folder(const std::filesystem::path& path);

/// Does the same for a folder that must exist, and fails with `not_found` if it does not.
[[nodiscard]] Result<std::filesystem::path> find_trusted_folder(const std::filesystem::path& path);

/// Checks the part of the path that exists, and creates nothing.
[[nodiscard]] Result<> check_trusted_folder(const std::filesystem::path& path);

}  // namespace vcp
