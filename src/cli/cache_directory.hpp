// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns the user's cache directory, for data that can be recomputed.
[[nodiscard]] Result<std::filesystem::path> cache_directory();

}  // namespace vcp::cli
