// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/base/result.hpp"

/// Privacy accounting: the (ε, δ) of releases whose noise scale is `z` times the sensitivity.
/// Arguments must be finite and positive, and δ below 1. Any other argument gives an infinite ε or
/// a δ of 1, so that a mistake is never reported as privacy.
namespace vcp::fl {

/// Returns the exact δ at ε of a Gaussian release (Balle, Wang 2018, arXiv 1805.06530, theorem 8).
[[nodiscard]] double gaussian_delta(double z, double epsilon);

/// Returns the exact ε at δ of `releases` Gaussian releases, rounded up. They may be chosen
/// adaptively: together they are equivalent to a single release with multiplier z/√releases.
[[nodiscard]] double gaussian_epsilon(double z, std::uint64_t releases, double delta);

/// Returns an upper bound on the ε at δ of `releases` discrete Gaussian releases, from their Rényi
/// divergence (Canonne, Kamath, Steinke 2020, arXiv 2004.00010).
[[nodiscard]] double discrete_gaussian_epsilon(double z, std::uint64_t releases, double delta);

/// Returns the ε of `releases` Laplace releases. Under pure differential privacy, each adds 1/z.
[[nodiscard]] double laplace_epsilon(double z, std::uint64_t releases);

/// Returns the smallest noise multiplier, rounded up, for which the matching function above gives
/// at most `epsilon`. Fails with `invalid` if there is none.
[[nodiscard]] Result<double> gaussian_multiplier(double epsilon, std::uint64_t releases,
                                                 double delta);
[[nodiscard]] Result<double> discrete_gaussian_multiplier(double epsilon, std::uint64_t releases,
                                                          double delta);
[[nodiscard]] Result<double> laplace_multiplier(double epsilon, std::uint64_t releases);

}  // namespace vcp::fl
