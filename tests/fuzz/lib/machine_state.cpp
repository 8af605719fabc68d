// SPDX-License-Identifier: Apache-2.0
// The frames, globals and tables of a saved state: any bytes are refused, or are canonical.
#include "machine/machine_state.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/check.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {
namespace {

/// A module with every kind of site and value. Its sites are below byte 256.
constexpr std::string_view kProgram = R"((module
  (import "wasi_snapshot_preview1" "sched_yield" (func (result i32)))
  (import "wasi_snapshot_preview1" "sched_yield" (func (result i32)))
  (table 1 3 funcref) (global (mut f32) (f32.const 0)) (elem func 0) (start $main)
  (func $inner (param funcref exnref v128) (result i32)
    (loop (drop (call $inner (local.get 0) (local.get 1) (local.get 2))))
    (table.set (i32.const 0) (local.get 0)) (i32.const 0))
  (func $main (export "_start")
    (f64.const 1) (try_table (drop (call_indirect (result i32) (i32.const 0)))) (drop)
    (loop (elem.drop 0)))))";

const PausePlan& fuzzed_plan() {
  static const std::string kBinary = [] {
    ByteVector binary;
    VCP_CHECK(wasmtime_wat2wasm(kProgram.data(), kProgram.size(), binary.get()) == nullptr);
    return std::string(binary.view());
  }();
  static const DecodedModule kModule = decode(kBinary).value();
  static const PausePlan kPlan(kModule);
  return kPlan;
}

void check_state_bytes(std::string_view bytes) {
  static SiteCatalog sites(fuzzed_plan());
  const auto state = read_machine_state(bytes, sites);
  VCP_CHECK(state ? write_machine_state(*state) == bytes : state.error().code == Code::invalid);
}

}  // namespace
}  // namespace vcp::wasm

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  vcp::wasm::check_state_bytes(input);
  // Valid states consist of small words, which are easier to find as one byte each.
  std::string widened;
  for (const char byte : input) widened.append(1, byte).append(7, '\0');
  vcp::wasm::check_state_bytes(widened);
  return 0;
}
