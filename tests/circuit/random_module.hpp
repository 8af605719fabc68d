// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace vcp::circuit {

/// The text of a module with functions f0, f1 and so on, (i32, i64) -> i64, that use every
/// instruction which can be proved. None of them runs for long; some trap.
[[nodiscard]] std::string random_module(std::uint64_t seed, unsigned functions);

/// Returns how many seeds a test tries: 8, or more for a longer search if RANDOM_MODULES says so.
unsigned random_modules();

}  // namespace vcp::circuit
