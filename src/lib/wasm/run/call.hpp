// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <exception>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "compile/engine_state.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/wasm/invocation.hpp"
#include "wasi/state.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// The limits and state of one running call. Wasmtime's callbacks reach it through the store's data
/// pointer. Not thread-safe.
class Call {
 public:
  using Clock = std::chrono::steady_clock;

  Call(const Program& program, const Invocation& invocation);

  /// Ends the call when the host function that is running returns. Only the first reason is kept.
  void stop(RunStatus status, std::string detail);
  [[nodiscard]] bool stopped() const { return stop_status_.has_value(); }

  /// Stops the call if it has timed out, was cancelled, holds too many exceptions or ran out of
  /// host memory. Called after an interruption, and periodically by long-running host functions.
  void check_time();

  /// Returns the maximum gas that the call may use.
  [[nodiscard]] std::uint64_t gas_limit() const { return gas_limit_; }

  /// Charges gas for work done by the host. If the gas runs out, stops the call and returns false.
  [[nodiscard]] bool charge(std::uint64_t gas);

  [[nodiscard]] const Counters& counters() const { return *counters_; }

  /// Returns the `size` bytes at `pointer` in the program's memory, or null if any are out of
  /// bounds. The result is valid only until the program resumes, because its memory may grow.
  [[nodiscard]] std::uint8_t* memory_at(std::uint32_t pointer, std::uint64_t size) const;

  const Invocation& invocation;
  MemoryUse memory;
  WasiState wasi;
  std::string output;
  LogBuffer log;

  [[nodiscard]] const std::optional<RunStatus>& stop_status() const { return stop_status_; }
  [[nodiscard]] std::string& stop_detail() { return stop_detail_; }

 private:
  struct Interrupt {
    Counters* counters;
    void operator()() const { counters->interrupt(); }
  };

  std::uint64_t gas_limit_;
  Clock::time_point deadline_;
  CounterPool::Pointer counters_;
  Watchdog::Watch watch_;
  std::stop_callback<Interrupt> on_cancel_;
  std::optional<RunStatus> stop_status_;
  std::string stop_detail_;
};

/// Runs `body` on the call that `caller` belongs to. Catches exceptions, which must not unwind
/// through Wasmtime's frames, and traps if the call was stopped, so the program does not resume.
template <class Body>
wasm_trap_t* enter_host(wasmtime_caller_t* caller, const Body& body) noexcept {
  auto* call = static_cast<Call*>(wasmtime_context_get_data(wasmtime_caller_context(caller)));
  try {
    body(*call);
  } catch (const std::exception& error) {
    call->stop(RunStatus::node_error, error.what());
  }
  constexpr std::string_view kStopped = "stopped";
  return call->stopped() ? wasmtime_trap_new(kStopped.data(), kStopped.size()) : nullptr;
}

}  // namespace vcp::wasm
