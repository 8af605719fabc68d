// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/model/node.hpp"

namespace vcp::model {

/// Returns the number of offences from which the next caught node with the same credential counts
/// on. A probation counts once it is served. One that served offences have lengthened counts at
/// once, or the count would stand still for a cheat that changes its name before the end.
[[nodiscard]] inline std::uint64_t lasting_offences(const Node& node) {
  if (node.contradicted() == 0) return 0;
  if (node.is_on_probation() && node.served_offences == 0) return 0;
  return node.offences() + node.served_offences;
}

}  // namespace vcp::model
