// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// The warning of clipped values is stored among a job's others, but only its owner may see it. A
// client that has clipped nothing would otherwise learn that another has large values.

namespace vcp::server {

/// Stored jobs and the Python package rely on this text, and on the round that follows it.
inline constexpr std::string_view kClippingWarningStart =
    "clients clipped values to secure.range, first in round ";

[[nodiscard]] inline std::string clipping_warning(std::uint64_t round) {
  return std::string(kClippingWarningStart) + std::to_string(round) +
         ", so the models from then on are not the means of what the clients computed; the job "
         "needs more secure.bits or a higher secure.range";
}

[[nodiscard]] inline bool is_clipping_warning(std::string_view warning) {
  return warning.starts_with(kClippingWarningStart);
}

}  // namespace vcp::server
