// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "wasmtime_api.hpp"

namespace vcp::wasm {

inline constexpr std::size_t kWasmStackBytes = 512 * 1024;

/// Address space kept for one memory, and after it what an offset can reach beyond it: with these,
/// an access out of bounds faults, and the code needs no check of its own.
inline constexpr std::uint64_t kMemoryReservationBytes = std::uint64_t{4} << 30;
inline constexpr std::uint64_t kMemoryGuardBytes = std::uint64_t{32} << 20;

/// How linear memories are laid out. Results and gas are the same in both, the machine code is not.
enum class MemoryLayout : std::uint8_t {
  reserved,  ///< each in a range of kMemoryReservationBytes and kMemoryGuardBytes
  compact,   ///< each takes only its size and moves when it grows; the code checks every access
};

/// Returns the layout of this process: `compact` if its address space is limited.
[[nodiscard]] MemoryLayout memory_layout();

/// The configuration that both sides share: the one that compiles and the one that runs.
[[nodiscard]] ConfigPtr make_configuration(MemoryLayout layout);

/// See Engine::name. It differs between layouts, which keeps their machine code apart in the cache.
[[nodiscard]] std::string engine_name(MemoryLayout layout);

}  // namespace vcp::wasm
