// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "vcp/wasm/invocation.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// A call of an exported function with i32 parameters and at most one i32 result.
struct Step {
  std::string function;
  std::vector<std::int32_t> arguments = {};
};

/// Everything that can be observed of a series of calls to one instance.
struct Observation {
  std::vector<std::int32_t> results = {};  ///< one for each call that returned
  Outcome outcome = {};
  std::string memory = {};  ///< up to 1 MiB from the start of the exported memory, on success
};

/// Runs a module as release 0.2.0 did: Wasmtime counts the fuel and makes NaNs canonical. The
/// oracle shares no code with the rewriting pass, which must agree with it.
class Oracle {
 public:
  /// Compiles a valid module. Throws if Wasmtime refuses it.
  explicit Oracle(std::string binary);

  [[nodiscard]] const std::string& binary() const { return binary_; }

  /// Makes the calls on a new instance, until one fails. The module must have no imports.
  [[nodiscard]] Observation run(std::span<const Step> steps, std::uint64_t gas) const;

  /// Runs a WASI command on the sandbox's own host functions. Its gas must suffice.
  [[nodiscard]] Outcome run_command(const Invocation& invocation) const;

 private:
  class Instance;

  std::string binary_;
  std::string prepared_;
  ModulePtr module_;
};

/// Returns true if the module is valid for Wasmtime with the features of release 0.2.0.
[[nodiscard]] bool oracle_accepts(std::string_view binary);

}  // namespace vcp::wasm
