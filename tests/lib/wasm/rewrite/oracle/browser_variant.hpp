// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "oracle.hpp"
#include "rewrite/browser/browser_module.hpp"

namespace vcp::wasm {

/// Runs the pass's output for browsers on a Wasmtime that is as unhelpful as a browser: it has one
/// memory, the processor's NaNs and the processor's relaxed SIMD.
class BrowserVariant {
 public:
  /// Compiles a valid module without imports. Throws if the rewritten one is invalid.
  explicit BrowserVariant(std::string_view binary);

  /// Works like Oracle::run, but gives no details. The status is `handed_back` after too many
  /// exceptions, and `node_error` if the engine has refused growth.
  [[nodiscard]] Observation run(std::span<const Step> steps, std::uint64_t gas) const;

 private:
  class Instance;

  BrowserModule rewritten_;
  ModulePtr module_;
};

}  // namespace vcp::wasm
