// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

#include "arguments.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

class Call;

/// Returns the name and type of `vcp.matrix_product`.
[[nodiscard]] const Import& matrix_product_import();

/// Implements `vcp.matrix_product`. Checks the arguments against a memory of `memory_bytes`,
/// charges gas, and calls `compute`, which fails as matrix::compute does. Any failure stops the
/// call.
void matrix_product(Call& call, const matrix::Arguments& arguments, std::uint64_t memory_bytes,
                    const std::function<Result<>(matrix::Pacer&)>& compute);

}  // namespace vcp::wasm
