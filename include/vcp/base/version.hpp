// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/release.hpp"

namespace vcp {

/// The release version, such as "0.2.0". Set by the build.
inline constexpr std::string_view kVersion = VCP_RELEASE;

}  // namespace vcp
