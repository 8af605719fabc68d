// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

#include "browser_call.hpp"

namespace vcp::wasm {

/// Returns a source for the state file that the worker holds.
[[nodiscard]] ByteSource state_in_worker(std::size_t size);

/// Runs a stretch of the module whose original is `binary`. Reports each checkpoint, and leaves the
/// state of a paused program with the worker.
[[nodiscard]] Outcome run_in_browser(BrowserCall& call, Stretch stretch, std::string_view binary);

}  // namespace vcp::wasm
