// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>

#include "rewrite/canonical_nans.hpp"
#include "sites.hpp"

namespace vcp::wasm {

/// Gives each site the locals whose values the program may still use. A copy into another local
/// counts as a use only if that one's value is used. The analysis reads the original code, so that
/// it is the same for all engines. Throws a Refusal if the function exceeds ShapeLimits.
void find_live_locals(std::uint32_t index, const DecodedFunction& function,
                      const CanonicalNans& nans, std::span<Site> sites);

}  // namespace vcp::wasm
