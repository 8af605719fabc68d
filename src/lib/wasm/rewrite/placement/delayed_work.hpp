// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// The most operations that a value may still need when it passes a label.
inline constexpr std::uint8_t kMaxDelayedOperations = 8;

/// A value that the engine must compute at a given place, and no later.
struct Anchor {
  std::uint32_t before = 0;                 ///< the index of an instruction
  std::optional<std::uint32_t> local = {};  ///< unset for the value at the top of the stack
  ValueType type = ValueType::i32;

  friend bool operator==(const Anchor&, const Anchor&) = default;
};

/// Returns the anchors that keep a function's work in proportion to its gas, in order.
///
/// Cranelift performs an operation not where it is written and paid for, but wherever its result is
/// first needed. Up to the next label, that happens at most once. Beyond it, that can be in every
/// round of a loop, or in each of a thousand branches. So a value that depends on more than a few
/// delayed operations is anchored before it reaches a label. Each anchor follows an instruction
/// that has paid for it. Results never depend on this analysis.
[[nodiscard]] std::vector<Anchor> find_anchors(const DecodedModule& module,
                                               const DecodedFunction& function);

}  // namespace vcp::wasm
