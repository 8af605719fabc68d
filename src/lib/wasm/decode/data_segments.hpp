// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace vcp::wasm {

/// Returns the module with nearby data segments merged, or nullopt if it has few segments or they
/// cannot be merged. Some linkers emit a segment for each run of non-zero bytes, and Wasmtime
/// generates code for each segment. The module must have passed `inspect`. Its behaviour and the
/// offsets of its functions do not change.
[[nodiscard]] std::optional<std::string> join_data_segments(std::string_view binary);

}  // namespace vcp::wasm
