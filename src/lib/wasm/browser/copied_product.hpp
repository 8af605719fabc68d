// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "matrix/arguments.hpp"

namespace vcp::wasm {

/// Works like matrix::compute on the program's memory, which the kernels cannot reach: copies the
/// operands into the core, multiplies them there, and copies C back.
[[nodiscard]] Result<> multiply_copies(const matrix::Arguments& arguments, matrix::Pacer& pacer);

}  // namespace vcp::wasm
