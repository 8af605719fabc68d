// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "wasmtime_call.hpp"

namespace vcp::wasm {

/// One instance running under its limits, from store creation to outcome. Not thread-safe.
class Run {
 public:
  /// Both arguments must outlive the run.
  Run(const Program& program, const Invocation& invocation);
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  [[nodiscard]] WasmtimeCall& state() { return call_; }
  [[nodiscard]] wasmtime_context_t* context() { return context_; }

  /// Instantiates the module, and returns true on success. Requires an active MemoryUse::Scope.
  bool instantiate(wasmtime_instance_pre_t& instance_pre);

  /// Instantiates a further module in the same store, and returns true on success.
  bool link(const wasmtime_module_t& module, std::span<const wasmtime_extern_t> imports);

  /// Makes the messages of traps refer to this copy. Only one is active at a time.
  void expect_traps_in(const SecondCopy& copy) { copy_ = &copy; }

  [[nodiscard]] std::optional<wasmtime_extern_t> find_export(std::string_view name);

  /// Calls an exported function, and returns true if it returned normally. `values` holds the
  /// arguments and receives the results, so it must be large enough for both.
  bool call(std::string_view name, std::span<wasmtime_val_raw_t> values);

  /// Returns the outcome. Nothing may run afterwards.
  Outcome finish();

 private:
  template <class Enter>
  bool succeeds(Enter enter);
  void classify(const wasm_trap_t& failure);
  void examine_stack();

  const Program& program_;
  WasmtimeCall call_;
  StorePtr store_;
  wasmtime_context_t* context_;
  wasmtime_instance_t instance_{};
  const SecondCopy* copy_ = nullptr;
};

}  // namespace vcp::wasm
