// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace vcp::wasm2r1cs {

/// Returns the text of a module with functions f0, f1, … of type (i32, i64) -> i64 that use every
/// provable instruction. All of them finish quickly; some trap.
[[nodiscard]] std::string random_module(std::uint64_t seed, unsigned functions);

/// Returns how many seeds a test tries: 8, or more for a longer search if RANDOM_MODULES says so.
unsigned random_modules();

}  // namespace vcp::wasm2r1cs
