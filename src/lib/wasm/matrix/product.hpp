// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "kernels/kernels.hpp"
#include "matrix.hpp"
#include "pacer.hpp"

namespace vcp::wasm::matrix {

/// Computes C = alpha A B + beta C in the order that docs/reference/sandbox.md defines. The shapes
/// must agree, and C must not overlap A, B or itself. Returns early, with C partly written, if the
/// pacer stops it. Each thread allocates about 1 MiB for each element type, once.
void multiply(const InstructionSet& set, const Product<float>& product, Pacer& pacer);
void multiply(const InstructionSet& set, const Product<double>& product, Pacer& pacer);

}  // namespace vcp::wasm::matrix
