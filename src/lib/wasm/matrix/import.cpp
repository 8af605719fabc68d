// SPDX-License-Identifier: Apache-2.0
#include "import.hpp"

#include <algorithm>

#include "call/call.hpp"

namespace vcp::wasm {

const Import& matrix_product_import() {
  using enum ValueType;
  static const Import kImport{.module = "vcp",
                              .name = "matrix_product",
                              .type = {.params = {i32, i32, i32, i32, f64, i32, i32, i32, i32, i32,
                                                  i32, f64, i32, i32, i32},
                                       .results = {}}};
  return kImport;
}

bool imports_matrix_product(const ModuleInfo& info) {
  return std::ranges::find(info.imports, matrix_product_import()) != info.imports.end();
}

void matrix_product(Call& call, const matrix::Arguments& arguments, std::uint64_t memory_bytes,
                    const std::function<Result<>(matrix::Pacer&)>& compute) {
  matrix::Pacer pacer([&call] {
    call.check_time();
    return call.stopped();
  });
  Result<> done = matrix::check(arguments, memory_bytes);
  if (done && call.charge(matrix::gas_for(arguments))) done = compute(pacer);
  if (!done) call.stop(RunStatus::trap, "matrix product: " + done.error().message);
}

}  // namespace vcp::wasm
