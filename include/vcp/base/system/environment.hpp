// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

namespace vcp {

/// Looks up an environment variable, like `std::getenv`. Returns null if it is not set.
using Environment = std::function<const char*(const char* name)>;

}  // namespace vcp
