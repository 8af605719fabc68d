// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sodium.h>

#include "vcp/base/check.hpp"

namespace vcp {

/// Initialises libsodium if necessary. Call it before any libsodium function. Thread-safe.
inline void require_sodium() {
  static const int status = sodium_init();
  VCP_CHECK(status >= 0);
}

}  // namespace vcp
