// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/wasm/module_info.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Returns the name and type of `vcp.matrix_product`.
[[nodiscard]] const Import& matrix_product_import();

/// Defines `vcp.matrix_product` for stores whose data is a Call.
void define_matrix_product(wasmtime_linker_t& linker);

}  // namespace vcp::wasm
