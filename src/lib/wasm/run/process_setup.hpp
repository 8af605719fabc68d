// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace vcp::wasm {

/// Resets inherited process state that would break the sandbox: ignored or blocked signals, closed
/// standard descriptors and a small thread stack size. Call this before starting any thread.
void prepare_process();

}  // namespace vcp::wasm
