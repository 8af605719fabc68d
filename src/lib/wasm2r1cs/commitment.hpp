// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <vector>

#include "r1cs/rows.hpp"

namespace vcp::wasm2r1cs {

/// One Poseidon hash within a commitment: the witness indexes of its inputs and of its result.
struct HashStep {
  std::vector<Wire> inputs;
  Wire hash = 0;
};

/// Adds the rows that hash a salt and private numbers to the wire `commitment`, in the same way as
/// commitment(), and returns the hash steps.
///
/// Allocates witness values starting at `next`: three for each fifth power (x², x⁴, x⁵), and one
/// for each hash except the last.
[[nodiscard]] std::vector<HashStep> commit(Wire salt, std::span<const Wire> numbers,
                                           Wire commitment, Wire& next, Rows& rows);

}  // namespace vcp::wasm2r1cs
