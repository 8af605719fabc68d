// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>

#include <filesystem>

#include "vcp/base/result.hpp"

// The rules of trusted_folder.hpp for files that are installed with the running program. They also
// trust a group that can write the program, since it can already make the program do anything.
namespace vcp {

/// Like find_trusted_folder(), with that exception.
[[nodiscard]] Result<std::filesystem::path> find_installed_folder(
    const std::filesystem::path& path);

/// Returns whether anyone but its owner and that group can write the file or folder.
[[nodiscard]] bool is_more_writable_than_program(const std::filesystem::path& path,
                                                 const struct stat& status);

}  // namespace vcp
