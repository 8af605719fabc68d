// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "vcp/wasm/decoder.hpp"

/// Programs from C, Rust and Zig keep a stack in their memory, which grows downwards. If it passes
/// address 0, the next access is out of bounds, and only the stack pointer shows why. The rewritten
/// module exports that pointer, which changes none of its code.
namespace vcp::wasm {

inline constexpr std::string_view kStackPointerExport = "vcp stack pointer";

/// The index of the global in which LLVM's linker puts the stack pointer.
inline constexpr std::uint32_t kStackPointerGlobal = 0;

/// Returns whether that global begins like a stack pointer. Its name is often stripped.
[[nodiscard]] inline bool has_stack_pointer(const DecodedModule& module) {
  constexpr std::int32_t kSmallestStack = 4'096;
  constexpr std::int32_t kAlignment = 16;
  if (module.globals.empty()) return false;
  const std::int32_t top = module.globals[kStackPointerGlobal].value.literal().value_or(0);
  return top >= kSmallestStack && top % kAlignment == 0 &&
         static_cast<std::uint64_t>(top) <= module.memory_min_bytes();
}

}  // namespace vcp::wasm
