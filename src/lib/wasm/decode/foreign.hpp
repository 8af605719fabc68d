// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace vcp::wasm {

/// Identifies a file that was mistaken for a module, and returns a message saying what to do
/// instead. Returns an empty string if the file is a WebAssembly binary or may be WebAssembly text.
[[nodiscard]] std::string describe_foreign(std::string_view bytes);

}  // namespace vcp::wasm
