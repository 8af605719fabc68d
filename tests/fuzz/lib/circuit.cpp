// SPDX-License-Identifier: Apache-2.0
// Compiles the functions of any valid WebAssembly module to circuits, as `compile` does.
#include <wasmtime.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "r1cs/build.hpp"

namespace {

using namespace vcp;

/// Type-checks a module that has passed `inspect`, using the enabled features.
bool is_valid(std::string_view binary) {
  static wasm_engine_t* const kEngine = wasm_engine_new();
  wasmtime_error_t* error = wasmtime_module_validate(
      kEngine, reinterpret_cast<const std::uint8_t*>(binary.data()), binary.size());
  if (error == nullptr) return true;
  wasmtime_error_delete(error);
  return false;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view binary(reinterpret_cast<const char*>(data), size);
  const auto info = wasm::inspect(binary);
  if (!info || !is_valid(binary)) return 0;
  for (const auto& item : info->exports) {
    if (item.kind != wasm::ExternKind::function) continue;
    const wasm2r1cs::Options options{.function = item.name,
                                     .max_rounds = 3,
                                     .input_bytes = 3,
                                     .output_bytes = 3,
                                     .max_constraints = 2'000,
                                     .revision = static_cast<std::uint32_t>(size % 3)};
    try {
      wasm2r1cs::Module module(wasm::decode(binary).value());
      const wasm2r1cs::BuildResult built = wasm2r1cs::build(module, *info, options, 2'000);
      (void)wasm2r1cs::warnings(built, module, options);
    } catch (const wasm::Refusal& refusal) {
      if (refusal.error.message.empty()) std::abort();
    }
  }
  return 0;
}
