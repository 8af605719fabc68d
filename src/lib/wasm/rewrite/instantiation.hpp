// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// Bytes that a module's memory holds from the start. Later pieces overwrite earlier ones.
struct MemoryPiece {
  std::uint32_t address = 0;
  std::string_view bytes;
};

/// Returns the active data segments, or nullopt unless each has a constant address within the
/// initial memory. Where any other segment writes, or whether it traps, is left to the engine.
[[nodiscard]] std::optional<std::vector<MemoryPiece>> initial_memory(const DecodedModule& module);

/// Returns the gas that instantiating the module costs, up to the entry of its start function. This
/// is the amount that Wasmtime 48 charged in earlier releases.
[[nodiscard]] std::uint64_t instantiation_gas(const DecodedModule& module);

}  // namespace vcp::wasm
