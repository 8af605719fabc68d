// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// Only paths.cpp knows where the checkout is, so ccache can share the other objects between
// checkouts.
namespace vcp {

/// Returns the absolute path of a file below the checkout's folder `tests`.
[[nodiscard]] std::string in_tests(const std::string& path);

/// Returns the absolute path of a file below the build directory.
[[nodiscard]] std::string in_build(const std::string& path);

}  // namespace vcp
