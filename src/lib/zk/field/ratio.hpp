// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>

#include "vcp/zk/curve.hpp"

namespace vcp::zk {

/// Returns true if q = k·p in G1 and q2 = k·p2 in G2 for the same k, that is, if
/// e(p, q2) = e(q, p2). Returns false if any point is infinity. The points must be on their curves
/// and in their subgroups.
inline bool same_ratio(const G1& p, const G1& q, const G2& p2, const G2& q2) {
  if (p.infinity || q.infinity || p2.infinity || q2.infinity) return false;
  const std::array<PairingTerm, 2> terms = {{{p, q2}, {-q, p2}}};
  return pairing_product_is_one(terms);
}

}  // namespace vcp::zk
