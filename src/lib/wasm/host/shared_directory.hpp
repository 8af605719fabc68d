// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call/call.hpp"

namespace vcp::wasm {

/// Preopens the invocation's host directories, starting at descriptor 3. Stops the call if one
/// cannot be opened.
void open_shared_directories(Call& call);

}  // namespace vcp::wasm
