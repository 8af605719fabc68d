// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// Adapters let a session, which passes only i32 values, call functions of any type.
namespace vcp::wasm {

/// The number of i32 parameters of an adapter.
inline constexpr std::size_t kAdapterWords = 16;

/// The name of an adapter that calls nothing. It hashes the globals and the sizes of the memory
/// and the tables.
inline constexpr std::string_view kStateFunction = "hash of the state";

/// Returns the name under which the adapter of a function is exported.
[[nodiscard]] std::string adapter_name(std::uint32_t function);

/// Returns a copy of a valid module without imports, with kStateFunction and an adapter for each
/// exported function. Its memory is exported as "memory", unless that name is taken.
///
/// An adapter builds the function's arguments from its own, least significant word first, and
/// starts over when it has used them all. References are null. It returns a hash of the results'
/// bits.
[[nodiscard]] std::string with_adapters(std::string_view binary);

}  // namespace vcp::wasm
