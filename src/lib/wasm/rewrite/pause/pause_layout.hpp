// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "pause_plan.hpp"

namespace vcp::wasm {

/// The types that a pausable module gains. The last two exist only if the program throws.
enum class HelperType : std::uint8_t { drop, init, hook, for_host, call_helper, park, unpark };

/// The indices that one engine's pausable module or second copy uses, and the needs of its code.
/// The globals are the program's, the engine's, a flag for each dropped segment, and the slots.
struct PauseLayout {
  const PausePlan& plan;
  std::optional<std::uint32_t> second_copy = {};  ///< the function, if only that is written
  std::vector<ValueType> engine_globals = {};
  std::string engine_memory = {};  ///< the type of a second memory, which a second copy imports

  /// These are filled in while the module is written.
  std::uint32_t first_type = 0;
  std::uint32_t words = 0;  ///< the most that any code passes through the slots

  [[nodiscard]] std::uint32_t type_of(HelperType type) const {
    return first_type + std::to_underlying(type);
  }

  [[nodiscard]] std::uint32_t drop_flag(std::uint32_t number) const {
    return static_cast<std::uint32_t>(plan.module.globals.size() + engine_globals.size()) + number;
  }

  [[nodiscard]] std::uint32_t global_of(std::uint32_t slot) const {
    return drop_flag(static_cast<std::uint32_t>(plan.segment_drops.size())) + slot;
  }

  [[nodiscard]] std::uint32_t slot_count() const { return slot_of(words, ValueType::i32); }
};

}  // namespace vcp::wasm
