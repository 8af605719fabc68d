// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <exception>
#include <stop_token>
#include <string>
#include <string_view>

#include "call/call.hpp"
#include "compile/engine_state.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// A call on Wasmtime, whose callbacks reach it through the store's data pointer.
class WasmtimeCall final : public Call {
 public:
  using Clock = std::chrono::steady_clock;

  WasmtimeCall(const Program& program, const Invocation& invocation);

  /// Stops the call if it has timed out, was cancelled or handed over, holds too many exceptions or
  /// ran out of host memory. It is also called after an interruption.
  void check_time() override;

  /// Stops the call because the machine's stack has filled up before the counted depth was reached.
  void stop_on_full_stack(std::string detail);

  [[nodiscard]] const Counters& counters() const { return *counters_; }

  /// Returns the `size` bytes at `pointer` in the program's memory, or null if any are out of
  /// bounds. The result is valid only until the program resumes, because its memory may grow.
  [[nodiscard]] std::uint8_t* memory_at(std::uint32_t pointer, std::uint64_t size) const;

  [[nodiscard]] bool in_memory(std::uint32_t pointer, std::uint64_t size) const override;
  [[nodiscard]] std::string_view read(std::uint32_t pointer, std::uint32_t size) const override;
  void write(std::uint32_t pointer, std::string_view bytes) const override;
  [[nodiscard]] std::span<char> buffer_for(std::uint32_t pointer,
                                           std::uint32_t size) const override;
  [[nodiscard]] bool map_input(std::uint32_t pointer, std::string_view bytes) override;
  [[nodiscard]] Outcome finish() override;

  MemoryUse memory;

 private:
  struct Interrupt {
    Counters* counters;
    void operator()() const { counters->interrupt(); }
  };

  std::uint64_t& gas_used() override { return counters_->gas_used; }

  Clock::time_point deadline_;
  CounterPool::Pointer counters_;
  Watchdog::Watch watch_;
  std::stop_callback<Interrupt> on_cancel_;
};

/// Runs `body` on the call that `caller` belongs to. Catches exceptions, which must not unwind
/// through Wasmtime's frames, and traps if the call was stopped, so the program does not resume.
template <class Body>
wasm_trap_t* enter_host(wasmtime_caller_t* caller, const Body& body) noexcept {
  auto* call =
      static_cast<WasmtimeCall*>(wasmtime_context_get_data(wasmtime_caller_context(caller)));
  try {
    body(*call);
  } catch (const std::exception& error) {
    call->stop(RunStatus::node_error, error.what());
  }
  constexpr std::string_view kStopped = "stopped";
  return call->stopped() ? wasmtime_trap_new(kStopped.data(), kStopped.size()) : nullptr;
}

}  // namespace vcp::wasm
