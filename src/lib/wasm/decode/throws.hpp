// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace vcp::wasm {

/// Returns the module with extra gas charged for each throw, or nullopt if it has no throws.
/// Wasmtime counts a throw as one instruction, although it takes microseconds. The module must have
/// passed `inspect`. Its behaviour does not change, but code after a throw moves to higher offsets.
[[nodiscard]] std::optional<std::string> charge_for_throws(std::string_view binary);

}  // namespace vcp::wasm
