// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// Returns the module with extra gas charged for each throw, or nullopt if it has no throws.
/// Wasmtime counts a throw as one instruction, although it takes microseconds. The module's
/// behaviour does not change, but code after a throw moves to higher offsets. Fails if the module
/// cannot be decoded, in which case it must not be compiled.
[[nodiscard]] Result<std::optional<std::string>> charge_for_throws(std::string_view binary);

}  // namespace vcp::wasm
