// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"

namespace vcp {

/// Creates a file for reading and writing in `directory`. It disappears when it is closed.
[[nodiscard]] Result<File> create_unnamed_file(const std::filesystem::path& directory);

}  // namespace vcp
