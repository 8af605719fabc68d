// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace vcp::server {

/// The name of the node that runs inside vcpd.
inline constexpr std::string_view kLocalNodeId = "local";

}  // namespace vcp::server
