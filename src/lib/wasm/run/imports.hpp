// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Defines every function that a task may import, for stores whose data is a WasmtimeCall.
void define_imports(wasmtime_linker_t& linker);

}  // namespace vcp::wasm
