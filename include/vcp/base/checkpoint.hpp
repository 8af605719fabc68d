// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"

namespace vcp {

/// Names the state of a program at one point of its run. It is unrelated to log::Checkpoint, which
/// is a signed head of the transparency log.
struct Checkpoint {
  std::uint64_t gas = 0;  ///< the gas used since the program began
  Digest hash = {};       ///< the SHA-256 of the state's index, not of its whole file

  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Checkpoint> auto& r) {
  visit(r.gas, {.name = "gas", .help = "The gas used since the program began.", .required = true});
  visit(r.hash, {.name = "hash", .help = "The hash of the program's state.", .required = true});
}

/// Returns the least multiple of `step` that is greater than `gas`.
[[nodiscard]] constexpr std::uint64_t next_multiple(std::uint64_t gas, std::uint64_t step) {
  return ((gas / step) + 1) * step;
}

}  // namespace vcp
