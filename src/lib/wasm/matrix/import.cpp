// SPDX-License-Identifier: Apache-2.0
#include "import.hpp"

#include <algorithm>
#include <vector>

#include "arguments.hpp"
#include "run/call.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

matrix::Arguments matrix_arguments(const wasmtime_val_raw_t* values) {
  const auto operand = [values](int first) {
    return matrix::Operand{.address = static_cast<std::uint32_t>(values[first].i32),
                           .row_stride = values[first + 1].i32,
                           .column_stride = values[first + 2].i32};
  };
  return {.bits = values[0].i32,
          .m = values[1].i32,
          .n = values[2].i32,
          .k = values[3].i32,
          .alpha = values[4].f64,
          .a = operand(5),
          .b = operand(8),
          .beta = values[11].f64,
          .c = operand(12)};
}

/// Fails if the arguments are wrong. Running out of gas or time stops the call instead.
Result<> charge_and_multiply(Call& call, const matrix::Arguments& arguments) {
  static const matrix::InstructionSet& fastest = *matrix::supported_instruction_sets().front();
  VCP_TRY(matrix::check(arguments, call.memory.size));
  if (!call.charge(matrix::gas_for(arguments))) return {};
  matrix::Pacer pacer([&call] {
    call.check_time();
    return call.stopped();
  });
  return matrix::compute(fastest, arguments, {call.memory.base, call.memory.size}, pacer);
}

wasm_trap_t* matrix_product(void*, wasmtime_caller_t* caller, wasmtime_val_raw_t* values,
                            std::size_t) noexcept {
  return enter_host(caller, [values](Call& call) {
    const Result<> done = charge_and_multiply(call, matrix_arguments(values));
    if (!done) call.stop(RunStatus::trap, "matrix product: " + done.error().message);
  });
}

}  // namespace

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

void define_matrix_product(wasmtime_linker_t& linker) {
  const auto& [module, name, signature] = matrix_product_import();
  std::vector<wasm_valtype_t*> types;
  for (const ValueType type : signature.params) {
    types.push_back(wasm_valtype_new(type == ValueType::f64 ? WASM_F64 : WASM_I32));
  }
  wasm_valtype_vec_t params;
  wasm_valtype_vec_t results;
  wasm_valtype_vec_new(&params, types.size(), types.data());
  wasm_valtype_vec_new_empty(&results);
  const FunctionTypePtr type(wasm_functype_new(&params, &results));
  const ErrorPtr error(wasmtime_linker_define_func_unchecked(&linker, module.data(), module.size(),
                                                             name.data(), name.size(), type.get(),
                                                             matrix_product, nullptr, nullptr));
  VCP_CHECK(error == nullptr);
}

}  // namespace vcp::wasm
