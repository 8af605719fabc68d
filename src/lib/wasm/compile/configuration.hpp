// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// The address space reserved for one memory, and the guard region after it that static offsets can
/// reach. Together they make out-of-bounds accesses fault, so the code needs no bounds checks.
inline constexpr std::uint64_t kMemoryReservationBytes = std::uint64_t{4} << 30;
inline constexpr std::uint64_t kMemoryGuardBytes = std::uint64_t{32} << 20;

/// The layout of linear memories. It affects the machine code, but not results or gas.
enum class MemoryLayout : std::uint8_t {
  reserved,  ///< each memory reserves kMemoryReservationBytes plus kMemoryGuardBytes
  compact,   ///< each memory maps only its size and may move as it grows; accesses are checked
};

[[nodiscard]] constexpr std::size_t reserved_bytes_per_memory(MemoryLayout layout) {
  return layout == MemoryLayout::compact ? 0 : kMemoryReservationBytes + kMemoryGuardBytes;
}

/// Returns the layout of this process: `compact` if its address space is limited.
[[nodiscard]] MemoryLayout memory_layout();

/// Creates a Wasmtime configuration that accepts exactly the features that users' modules may use.
[[nodiscard]] ConfigPtr make_configuration(MemoryLayout layout);

/// Enables the features that `rewrite` adds. Never validate a user's module with the result.
void allow_rewritten_modules(wasm_config_t& config);

/// The instructions that machine code may use. They affect neither results nor gas.
enum class InstructionSet : std::uint8_t {
  native,    ///< all that this processor has
  portable,  ///< x86-64-v3 or ARMv8.0; Wasmtime refuses to load the code on an older processor
};

/// Makes the compiler use InstructionSet::portable.
void use_portable_instructions(wasm_config_t& config);

/// Returns the value of Engine::name. Layouts have different names, so they are cached separately.
[[nodiscard]] std::string engine_name(MemoryLayout layout,
                                      InstructionSet instructions = InstructionSet::native);

}  // namespace vcp::wasm
