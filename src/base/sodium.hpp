// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sodium.h>

#include "vcp/base/check.hpp"

namespace vcp {

/// libsodium may be called only after sodium_init(): every function here that uses it calls this
/// first. Any thread.
inline void require_sodium() {
  static const int status = sodium_init();
  VCP_CHECK(status >= 0);
}

}  // namespace vcp
