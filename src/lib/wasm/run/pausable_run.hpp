// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run.hpp"

namespace vcp::wasm {

/// Runs the pausable variant of a command, for one stretch or else to its end. Requires an active
/// MemoryUse::Scope.
[[nodiscard]] Outcome run_pausable(Run& run, const Program& program);

}  // namespace vcp::wasm
