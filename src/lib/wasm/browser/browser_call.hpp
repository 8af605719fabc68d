// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "call/execute.hpp"
#include "worker.hpp"

namespace vcp::wasm {

/// The members of a BrowserModule that describe its instantiation.
struct Instantiation {
  std::uint64_t gas = 0;
  bool traps = false;
};

/// A call of a BrowserModule. The program's memory and globals belong to another instance than
/// this code, so every access goes through the worker.
class BrowserCall final : public Call, public ProgramInstance {
 public:
  BrowserCall(const ModuleInfo& info, Instantiation instantiation, const Invocation& invocation)
      : Call(invocation), info_(info), instantiation_(instantiation) {}

  bool instantiate() override;
  bool call(std::string_view name, std::span<ScalarBits> values) override;

  /// Calls an export by its name in the rewritten module. Returns false if the call has ended.
  bool call_export(std::string_view name, const FunctionType& type, std::span<ScalarBits> values);

  /// Returns true if the worker has done something, and otherwise hands the task back.
  bool browser_can(std::string_view action, worker::Ending ending);

  std::uint64_t& gas_used() override { return gas_used_; }

  /// Does nothing, because the page keeps the time and ends the worker.
  void check_time() override {}
  void note_clock_read() override;

  [[nodiscard]] std::uint64_t memory_bytes() const;
  [[nodiscard]] bool in_memory(std::uint32_t pointer, std::uint64_t size) const override;
  [[nodiscard]] std::string_view read(std::uint32_t pointer, std::uint32_t size) const override;
  void write(std::uint32_t pointer, std::string_view bytes) const override;
  [[nodiscard]] std::span<char> buffer_for(std::uint32_t pointer,
                                           std::uint32_t size) const override;

  /// These enclose each host function. `leave_host` traps if the call was stopped, because the
  /// program could catch an exception but cannot catch a trap.
  void enter_host();
  void leave_host();

 private:
  void load_gas();
  void save_gas() const;
  worker::Ending invoke(std::string_view name, const FunctionType& type, ScalarBits* values);
  bool succeeds(worker::Ending ending);
  void classify_trap();
  void hand_back(std::string reason) { stop(RunStatus::handed_back, std::move(reason)); }

  const ModuleInfo& info_;
  Instantiation instantiation_;
  std::uint64_t gas_used_ = 0;
  bool is_in_host_ = false;  ///< stays set if the browser has aborted a host function
  mutable std::string buffer_;
};

}  // namespace vcp::wasm
