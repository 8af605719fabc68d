// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/result.hpp"

namespace vcp::node {

/// Returns the folder for the node's own machine code. If other users can write that cache, this
/// warns and deletes it: a pod's `fsGroup` opens all files of a volume at each start.
[[nodiscard]] Result<std::filesystem::path> prepare_private_cache(
    const std::filesystem::path& data_dir);

}  // namespace vcp::node
