// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/wasm/module_info.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Returns true if `import` is `env.abort`, which AssemblyScript programs call on failure with a
/// message, a file name, a line and a column.
[[nodiscard]] bool is_abort(const Import& import);

/// Defines `env.abort` for stores whose data is a Call. It traps, with the message as the reason.
void define_abort(wasmtime_linker_t& linker);

}  // namespace vcp::wasm
