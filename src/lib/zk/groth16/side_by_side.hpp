// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <optional>
#include <span>

#include "field/glv.hpp"
#include "vcp/zk/curve.hpp"

namespace vcp::zk {

/// The pair ([k]p, q). p must be on the curve and q on the twist, and neither may be infinity.
struct ScaledPair {
  Weight k;
  const G1* p;
  const G2* q;
};

/// An element of Fp12, as the coefficients of 1, v, v², w, vw and v²w.
using Fp12 = std::array<Fp2, 6>;

/// A function that returns the product of the Miller loops of `pairs`, or nullopt if some q does
/// not have order r. The number of pairs must be a multiple of eight.
using BatchMillerLoops = std::optional<Fp12>(std::span<const ScaledPair> pairs);

#if defined(__x86_64__)
/// Computes eight loops at a time. Requires Lanes::available().
BatchMillerLoops miller_loops_by_eight;
#endif

}  // namespace vcp::zk
