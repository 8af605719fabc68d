// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns the user's cache directory, for data that can be recomputed.
[[nodiscard]] Result<std::filesystem::path> cache_directory();

/// Returns the user's directory for data that must outlast a command.
[[nodiscard]] Result<std::filesystem::path> state_directory();

}  // namespace vcp::cli
