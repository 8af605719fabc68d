// SPDX-License-Identifier: Apache-2.0
// The rewriting pass: it turns every valid module into a valid one of bounded size, both for nodes
// and for browsers. Its pausable variants and their second copies are valid too.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "compile/configuration.hpp"
#include "lib/wasm/rewrite/oracle/encoding.hpp"
#include "rewrite/browser/browser_module.hpp"
#include "rewrite/rewrite.hpp"
#include "vcp/base/check.hpp"

namespace vcp::wasm {
namespace {

/// No byte of a module grows to more than this many. The counters come on top.
constexpr std::size_t kGrowthPerByte = 64;
constexpr std::size_t kFixedGrowth = 32;
constexpr std::size_t kFixedGrowthForBrowsers = 184;

/// A module with something for every kind of index to refer to.
constexpr std::string_view kSurroundings = R"((module
  (type (func))
  (type (func (param f32) (result f32 v128)))
  (memory 1) (table 1 funcref) (tag) (tag (param f64)) (global (mut f32) (f32.const 0))
  (elem func 0) (data "passive") (data (i32.const 0) "active")
  (func (export "_start") (type 0) (data.drop 0))))";

/// Returns a module with `code` in a function. A few random bytes are seldom a valid module, but
/// often valid code, especially if they need not leave the stack empty.
std::string module_around(std::string_view code) {
  static const std::string kBinary = [] {
    ByteVector binary;
    VCP_CHECK(wasmtime_wat2wasm(kSurroundings.data(), kSurroundings.size(), binary.get()) ==
              nullptr);
    return std::string(binary.view());
  }();
  using enum ValueType;
  const encode::Function function{
      .type = {.params = {i32, i64, f32, f64, v128, funcref, exnref}, .results = {}},
      .body = '\0' + std::string(code) + '\0'};  // no locals; the code; unreachable
  return encode::with_functions(kBinary, std::span(&function, 1));
}

EnginePtr make_validator(bool for_rewritten) {
  ConfigPtr config = make_configuration(MemoryLayout::reserved);
  if (for_rewritten) allow_rewritten_modules(*config);
#ifdef WASMTIME_FEATURE_PARALLEL_COMPILATION
  wasmtime_config_parallel_compilation_set(config.get(), false);
#endif
  return EnginePtr(wasm_engine_new_with_config(config.release()));
}

bool is_valid(const EnginePtr& engine, std::string_view binary) {
  return ErrorPtr(wasmtime_module_validate(engine.get(), as_bytes(binary), binary.size())) ==
         nullptr;
}

void check_rewritten(const auto& rewritten, const EnginePtr& validator, std::size_t bound) {
  if (!rewritten) {
    VCP_CHECK(bound > kMaxRewrittenFunctionBytes);
    return;
  }
  VCP_CHECK(rewritten->binary.size() <= bound);
  VCP_CHECK(is_valid(validator, rewritten->binary));
}

void check_pausable(std::string_view binary, const EnginePtr& for_browsers,
                    const EnginePtr& for_nodes) {
  const auto native = rewrite(binary, Variant::pausable);
  const auto portable = rewrite_for_browsers(binary, Variant::pausable);
  if (!native || !portable) return;
  VCP_CHECK(is_valid(for_nodes, native->binary) && is_valid(for_browsers, portable->binary));
  const DecodedModule module = decode(binary).value();
  const PausePlan plan(module);
  for (std::uint32_t function = 0; function < module.functions.size(); ++function) {
    if (!plan.may_pause[function]) continue;
    VCP_CHECK(is_valid(for_nodes, rewrite_second_copy(plan, function).value().binary));
    VCP_CHECK(is_valid(for_browsers, second_copy_for_browsers(plan, function).value()));
  }
}

void check_rewriting(std::string_view binary) {
  static const EnginePtr kBefore = make_validator(false);
  static const EnginePtr kAfter = make_validator(true);
  if (!inspect(binary) || !is_valid(kBefore, binary)) return;
  const std::size_t grown = kGrowthPerByte * binary.size();
  check_rewritten(rewrite(binary), kAfter, grown + kFixedGrowth);
  check_rewritten(rewrite_for_browsers(binary), kBefore, grown + kFixedGrowthForBrowsers);
  check_pausable(binary, kBefore, kAfter);
}

}  // namespace
}  // namespace vcp::wasm

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  vcp::wasm::check_rewriting(vcp::wasm::is_binary(input) ? std::string(input)
                                                         : vcp::wasm::module_around(input));
  return 0;
}
