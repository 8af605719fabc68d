// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace vcp::wasm::matrix {

/// Returns a * b + c, rounded once to nearest as IEEE 754 requires, for all operands. The bits of a
/// NaN are unspecified.
///
/// The kernels use this instead of std::fma, because results must not depend on the C library. That
/// of WASI gives +0 for a negative product that underflows, if c is +0.
[[nodiscard]] double integer_fma(double a, double b, double c);

}  // namespace vcp::wasm::matrix
