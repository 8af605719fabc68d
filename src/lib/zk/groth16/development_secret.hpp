// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::zk {

/// Returns the public number that development keys use as "tau", "alpha" or "beta". It must never
/// change, because existing keys are recognised by their α.
inline Fr development_secret(std::string_view name) {
  Digest digest = sha256("unsafe development key: " + std::string(name));
  digest.bytes[0] &= 0x1f;  // keeps it below r
  return Fr::from_be(digest.view()).value();
}

}  // namespace vcp::zk
