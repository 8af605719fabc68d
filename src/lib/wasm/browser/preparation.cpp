// SPDX-License-Identifier: Apache-2.0
// The exports with which a worker turns a binary into a module that it can keep between tasks.
#include <bit>
#include <string>

#include "rewrite/browser/browser_module.hpp"
#include "rewrite/counters.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/sections.hpp"
#include "worker.hpp"

namespace vcp::wasm {
namespace {

/// Returns a small module for which `inspect` gives the same ModuleInfo. Each task inspects this
/// one, since the core that has read the whole binary is gone by then.
std::string outline_of(std::string_view binary) {
  std::string outline(binary.substr(0, kHeaderBytes));
  for_each_section(binary, [&outline](Section id, Reader content, std::string_view encoding) {
    if (id == Section::code) {
      constexpr std::string_view kEmptyBody{"\2\0\x0b", 3};
      const std::uint32_t count = content.u32();
      std::string bodies;
      append_unsigned(bodies, count);
      for (std::uint32_t i = 0; i < count; ++i) bodies += kEmptyBody;
      append_section(outline, id, bodies);
    } else if (id != Section::custom && id <= Section::exports && id != Section::globals) {
      outline += encoding;
    }
  });
  return outline;
}

}  // namespace

[[clang::export_name("rulesVersion")]] int rules_version() { return kRulesVersion; }

/// Returns true if the NaNs of JavaScript arrive as the canonical ones, as scalar arguments must.
[[clang::export_name("areCanonicalNans")]] bool are_canonical_nans(float single, double wide) {
  return std::bit_cast<std::uint32_t>(single) == 0x7fc0'0000 &&
         std::bit_cast<std::uint64_t>(wide) == 0x7ff8'0000'0000'0000;
}

/// Reports `rewritten`, `outline`, `instantiationGas` and `instantiationTraps`, or gives up.
/// `is_valid` is the browser's verdict on the binary, without which the program could name what the
/// pass adds.
[[clang::export_name("prepare")]] void prepare_module(const std::string* binary, bool is_valid,
                                                      bool has_fused_multiply_add,
                                                      bool is_pausable) {
  if (const auto info = inspect(*binary); !info) refuse(info.error().code, info.error().message);
  if (!is_valid)
    worker::give_up("the module is invalid, or uses a feature that this browser lacks");
  const Result<BrowserModule> module =
      rewrite_for_browsers(*binary, is_pausable ? Variant::pausable : Variant::ordinary);
  if (!module) worker::give_up(module.error().message);
  if (module->needs_fused_multiply_add && !has_fused_multiply_add) {
    worker::give_up("the module needs a fused multiply-add, which this browser lacks");
  }
  worker::report("rewritten", module->binary);
  worker::report("outline", outline_of(*binary));
  worker::report("instantiationGas", std::to_string(module->instantiation_gas));
  if (module->has_segment_out_of_bounds) worker::report("instantiationTraps", {});
}

}  // namespace vcp::wasm
