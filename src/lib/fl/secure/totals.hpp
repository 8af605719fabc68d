// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "masks.hpp"

namespace vcp::fl {

/// Adds the 128-bit numbers that follow the parameters in each upload, where they begin at byte
/// `offset`. Fails with `invalid` if they have the wrong size or their masks do not cancel.
[[nodiscard]] Result<SecureTotals> add_totals(const MaskedTotals& masked, std::uint64_t offset,
                                              std::span<const Mask> masks,
                                              std::span<const std::string> metrics);

}  // namespace vcp::fl
