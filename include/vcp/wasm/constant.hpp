// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace vcp::wasm {

/// Returns the value of an exported function whose body is a single i32 constant, or nullopt if
/// there is no such function. The binary must have passed `inspect`.
[[nodiscard]] std::optional<std::int32_t> constant_result(std::string_view binary,
                                                          std::string_view function);

}  // namespace vcp::wasm
