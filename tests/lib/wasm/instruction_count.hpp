// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

namespace vcp::wasm {

/// Returns the number of machine instructions that this thread executes for `work`, which must not
/// start a thread. Unlike a time, the count does not depend on the machine's load. Counting is
/// slow, so it stops at a million. It needs x86-64, and a build without sanitizers.
[[nodiscard]] std::int64_t count_instructions(const std::function<void()>& work);

}  // namespace vcp::wasm
