// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp {

/// Returns the SHA-256 of a file, using constant memory.
[[nodiscard]] Result<Digest> hash_file(const std::filesystem::path& path);

}  // namespace vcp
