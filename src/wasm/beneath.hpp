// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <expected>
#include <string>

#include "descriptor.hpp"

namespace vcp::wasm {

/// A descriptor that only says where something is (O_PATH), or the errno of the failure.
using Located = std::expected<Descriptor, int>;

/// Looks a path up without leaving the directory, either by `..` or by a link. A path that leads
/// outside is EXDEV. `follow` says whether a link at the end of the path is followed.
[[nodiscard]] Located find_beneath(const Descriptor& directory, const std::string& path,
                                   bool follow);

/// Does the same without openat2(2). find_beneath() calls it if that system call is unavailable.
[[nodiscard]] Located walk_beneath(const Descriptor& directory, const std::string& path,
                                   bool follow);

}  // namespace vcp::wasm
