// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// Scans the body of function `index` from its locals to its final `end`, rejecting disabled
/// instructions and shapes that are expensive to compile. Sets `module.throws`.
void check_function_body(DecodedModule& module, std::size_t index, const ShapeLimits& limits);

}  // namespace vcp::wasm
