// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <vector>

#include "vcp/zk/field.hpp"

// The numbers behind powers of tau, for someone who knows τ.

namespace vcp::zk {

/// Returns factor·τⁱ for each i below `count`.
[[nodiscard]] std::vector<Fr> powers_of(const Fr& tau, std::size_t count, Fr factor);

/// Returns the values at τ of the Lagrange polynomials over the n-th roots of unity.
[[nodiscard]] std::vector<Fr> lagrange_at(const Fr& tau, std::size_t n);

}  // namespace vcp::zk
