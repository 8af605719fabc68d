// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace vcp::wasm {

/// Undoes what this process may have inherited that would break the sandbox: ignored and blocked
/// signals, closed standard descriptors, a small stack for threads. Call it before any thread
/// starts.
void prepare_process();

}  // namespace vcp::wasm
