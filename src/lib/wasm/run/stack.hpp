// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace vcp::wasm {

inline constexpr std::size_t kThreadStackBytes = std::size_t{8} << 20;

/// Gives all threads started from now on kThreadStackBytes of stack, regardless of `ulimit -s`.
void set_thread_stacks();

}  // namespace vcp::wasm
