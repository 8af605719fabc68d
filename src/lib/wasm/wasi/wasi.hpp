// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/call.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Defines all 46 functions of WASI preview 1 for stores whose data is a Call. We implement them
/// ourselves to make them deterministic; docs/reference/sandbox.md describes their behaviour.
void define_wasi(wasmtime_linker_t& linker);

/// Preopens the invocation's host directories, starting at descriptor 3, followed by its file tree
/// as `/`. Stops the call if a directory cannot be opened or the output storage cannot be created.
void open_directories(Call& call);

}  // namespace vcp::wasm
