// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "machine/machine_engine.hpp"
#include "run.hpp"

namespace vcp::wasm {

/// A pausable program on Wasmtime. Its functions require an active MemoryUse::Scope.
class WasmtimeMachine : public MachineEngine {
 public:
  /// The program must be pausable. Both arguments must outlive the object, and nothing else may
  /// call the run's functions.
  WasmtimeMachine(Run& run, const Program& program);

  bool instantiate(std::function<void(std::uint32_t)> hook) override;
  std::optional<std::uint32_t> call_helper(std::uint32_t link, std::uint32_t argument) override;
  bool add_second_copy(std::uint32_t function) override;
  void set_pause_limit(std::uint64_t gas) override { counters_.set_pause_limit(gas); }
  void set_depth(std::uint32_t depth) override { counters_.depth = depth; }
  std::uint64_t slot(std::uint32_t index) override;
  void set_slot(std::uint32_t index, std::uint64_t value) override;
  std::uint32_t table_size(std::uint32_t table) override;
  bool grow_table(std::uint32_t table, std::uint32_t added) override;
  std::uint64_t identify(std::uint32_t table, std::uint32_t index) override;
  void set_element(std::uint32_t table, std::uint32_t index, std::uint32_t link) override;

 protected:
  /// Instantiates a second copy, and returns true on success.
  bool link(const wasmtime_module_t& copy);

 private:
  static wasm_trap_t* call_hook(void* self, wasmtime_caller_t* caller, wasmtime_val_raw_t* values,
                                std::size_t count) noexcept;

  const wasmtime_global_t& global_of(std::uint32_t slot);
  wasmtime_val_t element(std::uint32_t table, std::uint32_t index);

  Run& run_;
  const Program& program_;
  const PausePlan& plan_;
  Counters& counters_;
  std::function<void(std::uint32_t)> hook_;
  std::vector<wasmtime_table_t> tables_;
  std::vector<wasmtime_global_t> slots_;  ///< those that have been used so far
  std::map<std::uint32_t, std::shared_ptr<const SecondCopy>> copies_;
  std::size_t copied_bytes_ = 0;
};

}  // namespace vcp::wasm
