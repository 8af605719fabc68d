// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "call.hpp"
#include "scalar.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

/// An engine's instance of a module. Each function returns false if it has stopped the call.
class ProgramInstance {
 public:
  virtual ~ProgramInstance() = default;

  /// Charges for the instantiation, creates the instance and runs its start function.
  [[nodiscard]] virtual bool instantiate() = 0;

  /// Calls an exported function. `values` holds the arguments and receives the results, so it must
  /// be large enough for both. The upper half of a 32-bit result is unspecified.
  [[nodiscard]] virtual bool call(std::string_view name, std::span<ScalarBits> values) = 0;
};

/// Returns a failed outcome if the call cannot start, or nullopt if it can.
[[nodiscard]] std::optional<Outcome> check_preconditions(const ModuleInfo& info,
                                                         const Invocation& invocation);

/// Runs a call that has passed check_preconditions, according to the module's ABI.
void execute_call(Call& call, const ModuleInfo& info, ProgramInstance& instance);

}  // namespace vcp::wasm
