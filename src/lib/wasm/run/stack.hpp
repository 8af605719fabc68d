// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <future>

namespace vcp::wasm {

inline constexpr std::size_t kThreadStackBytes = std::size_t{8} << 20;

/// Gives all threads started from now on kThreadStackBytes of stack, regardless of `ulimit -s`.
void set_thread_stacks();

/// Returns false on the main thread if `ulimit -s` leaves too little room for the compiler.
[[nodiscard]] bool has_enough_stack();

/// Calls `work` and returns its result. Uses a new thread if this one has too little stack.
template <class Work>
auto with_enough_stack(const Work& work) {
  return has_enough_stack() ? work() : std::async(std::launch::async, work).get();
}

}  // namespace vcp::wasm
