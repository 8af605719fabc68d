// SPDX-License-Identifier: Apache-2.0
#include "imports.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "call/assembly_script.hpp"
#include "matrix/import.hpp"
#include "vcp/base/check.hpp"
#include "wasi/signatures.hpp"
#include "wasi/wasi.hpp"
#include "wasmtime_call.hpp"

namespace vcp::wasm {
namespace {

template <class T>
T take(const wasmtime_val_raw_t& value) {
  if constexpr (std::is_same_v<T, std::uint64_t>) {
    return static_cast<std::uint64_t>(value.i64);
  } else {
    return static_cast<std::uint32_t>(value.i32);
  }
}

template <auto Function>
struct Adapter;

template <class R, class... Args, R (*Function)(Call&, Args...)>
struct Adapter<Function> {
  static wasm_trap_t* call(void*, wasmtime_caller_t* caller, wasmtime_val_raw_t* values,
                           std::size_t) {
    return enter_host(caller, [values](Call& state) {
      invoke(state, values, std::index_sequence_for<Args...>());
    });
  }

  template <std::size_t... Index>
  static void invoke(Call& state, wasmtime_val_raw_t* values, std::index_sequence<Index...>) {
    if constexpr (std::is_void_v<R>) {
      Function(state, take<Args>(values[Index])...);
    } else {
      values[0].i32 = static_cast<std::int32_t>(Function(state, take<Args>(values[Index])...));
    }
  }

  /// Returns the parameters in the notation of WasiSignature.
  static std::string letters() { return {(std::is_same_v<Args, std::uint64_t> ? 'I' : 'i')...}; }
};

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

wasm_trap_t* multiply_in_place(void*, wasmtime_caller_t* caller, wasmtime_val_raw_t* values,
                               std::size_t) noexcept {
  return enter_host(caller, [values](WasmtimeCall& call) {
    static const matrix::InstructionSet& fastest = *matrix::supported_instruction_sets().front();
    const matrix::Arguments arguments = matrix_arguments(values);
    matrix_product(call, arguments, call.memory.size, [&call, &arguments](matrix::Pacer& pacer) {
      return matrix::compute(fastest, arguments, {call.memory.base, call.memory.size}, pacer);
    });
  });
}

wasm_valtype_vec_t make_types(const std::vector<ValueType>& values) {
  std::vector<wasm_valtype_t*> types(values.size());
  std::ranges::transform(values, types.begin(), [](ValueType type) {
    if (type == ValueType::f64) return wasm_valtype_new(WASM_F64);
    return wasm_valtype_new(type == ValueType::i64 ? WASM_I64 : WASM_I32);
  });
  wasm_valtype_vec_t vector;
  wasm_valtype_vec_new(&vector, types.size(), types.data());
  return vector;
}

void define_import(wasmtime_linker_t& linker, const Import& import,
                   wasmtime_func_unchecked_callback_t callback) {
  wasm_valtype_vec_t params = make_types(import.type.params);
  wasm_valtype_vec_t results = make_types(import.type.results);
  const FunctionTypePtr type(wasm_functype_new(&params, &results));
  const ErrorPtr error(wasmtime_linker_define_func_unchecked(
      &linker, import.module.data(), import.module.size(), import.name.data(), import.name.size(),
      type.get(), callback, nullptr, nullptr));
  VCP_CHECK(error == nullptr);
}

}  // namespace

void define_imports(wasmtime_linker_t& linker) {
  std::size_t count = 0;
  for_each_wasi_function([&]<auto Function>(WasiFunction<Function>, std::string_view name) {
    const WasiSignature* signature = find_wasi_signature(name);
    VCP_CHECK(signature != nullptr && signature->params == Adapter<Function>::letters());
    define_import(linker, {std::string(kWasiModule), std::string(name), function_type(*signature)},
                  Adapter<Function>::call);
    ++count;
  });
  VCP_CHECK(count == kWasiSignatures.size());
  define_import(linker, abort_import(), Adapter<abort_program>::call);
  define_import(linker, matrix_product_import(), multiply_in_place);
}

}  // namespace vcp::wasm
