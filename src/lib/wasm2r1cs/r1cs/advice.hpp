// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/wasm/decoder.hpp"

/// Suggestions that error messages offer to the author of a program that cannot be compiled.
namespace vcp::wasm2r1cs::advice {

inline constexpr std::string_view kAllocation =
    "Use an array of constant size instead of malloc, new or a Vec: `static int a[N]` in C, "
    "`[0; N]` in Rust, with a variable for the length in use";
inline constexpr std::string_view kInputBuffer =
    "Make alloc return the address of a static array of --input-bytes bytes, rather than memory "
    "from malloc or a Vec";
inline constexpr std::string_view kPrinting =
    "A proved function cannot print or use files, clocks or random numbers: remove printf, "
    "println! and the like, and pass what it needs as arguments";
inline constexpr std::string_view kAssert =
    "If it uses assert, which prints its message, replace <assert.h> with `#define assert(x) ((x) "
    "? (void)0 : __builtin_trap())`, or drop the checks with -DNDEBUG";
inline constexpr std::string_view kFloats =
    "Calculate with integers instead of float and double, scaled if necessary: cents for euros, "
    "`x * 3 / 2` for `x * 1.5`";
inline constexpr std::string_view kSize =
    "Lower --max-rounds or --input-bytes, or raise --max-constraints";

/// Returns whether the named function belongs to the C, C++ or Rust allocator.
[[nodiscard]] bool is_allocator(std::string_view function);

/// Returns advice to append to the sandbox's error message about a module's imports. Returns an
/// empty string if the error is about something else.
[[nodiscard]] std::string for_imports(const wasm::InterfaceError& error);

}  // namespace vcp::wasm2r1cs::advice
