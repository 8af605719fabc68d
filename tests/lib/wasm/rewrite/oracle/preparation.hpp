// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// The two changes that release 0.2.0 made to a module before Wasmtime compiled it. Both affect
/// gas.
namespace vcp::wasm {

/// Returns the module with 4,100 units of fuel burnt before each throw, and with its data segments
/// merged if it has more than a hundred. The module must be valid.
[[nodiscard]] std::string prepare_for_oracle(std::string_view binary);

/// Returns the offset in `original` of the instruction at `offset` in a function of `prepared`.
[[nodiscard]] std::size_t original_offset(std::string_view original, std::string_view prepared,
                                          std::uint32_t function, std::size_t offset);

}  // namespace vcp::wasm
