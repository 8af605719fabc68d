// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace vcp::wasm2r1cs {

/// Returns the text of a module whose functions f0, f1, … take two i32 and return one. They are
/// random mixtures of range checks, clamps, loops and table accesses on numbers close to zero, so
/// that an inferred range that is too narrow by one changes a result.
std::string guarded_module(std::uint64_t seed, unsigned functions);

}  // namespace vcp::wasm2r1cs
