// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Defines all 46 functions of WASI preview 1 for stores whose data is a Call. They are ours
/// because determinism needs it: docs/wasm.md says what each does.
void define_wasi(wasmtime_linker_t& linker);

/// Gives the program the directories of its invocation, as descriptors from 3 on, then its files as
/// `/`. Stops the call if one cannot be opened, or if there is nowhere to write.
void open_directories(Call& call);

}  // namespace vcp::wasm
