// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "float_effects.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// The uses that a value has ahead of it: none, only those that treat all NaNs of one Precision
/// alike, or kExactUse. Uses combine with a bitwise or.
using Uses = std::uint8_t;
inline constexpr Uses kExactUse = single_precision | double_precision;

/// Returns the precision of which any NaN will do, if there is exactly one.
[[nodiscard]] constexpr Precision tolerated_by(Uses uses) {
  return uses == kExactUse ? no_precision : static_cast<Precision>(uses);
}

struct LiveLocal {
  std::uint32_t index = 0;
  /// Set if every later use treats all NaNs of this precision alike.
  Precision tolerated = no_precision;

  friend bool operator==(const LiveLocal&, const LiveLocal&) = default;
};

struct ValueUses {
  std::vector<Uses> of_result;  ///< by instruction
  /// The locals whose values are used after an instruction, for the loops and the chosen places.
  std::map<std::size_t, std::vector<LiveLocal>> live_locals;
};

/// Follows values through the stack and the locals. A copy has the uses of its destination. The
/// `places` are the indices of calls and blocks. Returns nullopt if `live_locals` would hold more
/// than ShapeLimits::pause_values. Saved states depend on the result, so a change needs a new
/// kMachineStateVersion.
[[nodiscard]] std::optional<ValueUses> find_value_uses(const DecodedFunction& function,
                                                       std::span<const std::size_t> places = {});

/// Returns the uses of each instruction's result, if every assignment counts as an exact use. This
/// takes linear time.
[[nodiscard]] std::vector<Uses> find_operand_uses(const DecodedFunction& function);

}  // namespace vcp::wasm
