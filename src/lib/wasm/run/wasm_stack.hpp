// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace vcp::wasm {

/// Returns how much native stack WebAssembly code may use. Each thread that runs such code has a
/// stack for it, because kMaxCallDepth frames need far more room than a thread's own stack has.
[[nodiscard]] std::size_t wasm_stack_bytes();

/// Calls `function(argument)` on this thread's WebAssembly stack. Calls may be nested. Returns
/// false, without calling, if the system has no memory for the stack.
[[nodiscard]] bool call_on_wasm_stack(void (*function)(void*) noexcept, void* argument);

template <class Work>
[[nodiscard]] bool on_wasm_stack(Work work) {
  return call_on_wasm_stack([](void* erased) noexcept { (*static_cast<Work*>(erased))(); }, &work);
}

/// Gives the memory that a deep recursion touched back to the system, unless the stack is in use.
void trim_wasm_stack();

}  // namespace vcp::wasm
