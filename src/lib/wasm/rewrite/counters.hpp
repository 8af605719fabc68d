// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace vcp::wasm {

/// The version of the rules that decide a run's gas, call depth and NaNs. Runs under the same rules
/// agree exactly on every machine, so increment it with any change that a program could observe,
/// also in a host function.
inline constexpr int kRulesVersion = 1;

/// The number of functions that may be active at once. Release 0.2.0 had room for at most 16,384.
inline constexpr std::uint32_t kMaxCallDepth = 20'000;

/// Limit on the Wasmtime heap that holds a call's exception objects.
inline constexpr std::size_t kMaxExceptionBytes = std::size_t{1} << 20;

/// The number of values that are computed ahead of one loop. More would not fit into registers, and
/// storing them costs no gas.
inline constexpr std::size_t kMaxLoopInvariants = 16;

/// The gas count while a pausable program's functions return in order to pause. Taken as a signed
/// number, it is below every real count, also after the gas limit has been subtracted from both.
inline constexpr std::int64_t kUnwindingGas = -(std::int64_t{1} << 62);

/// The state that a rewritten module shares with its host. The module sees it as an extra memory.
/// It shares no cache line with anything else, because a running module writes to it in every loop.
struct alignas(64) Counters {
  std::uint64_t gas_used = 0;                ///< Exact whenever control leaves the module.
  std::atomic<std::uint64_t> gas_limit = 0;  ///< The module traps once `gas_used` is higher.
  std::uint32_t depth = 0;
  /// Nonzero if the program executed `unreachable`. The added checks trap without setting it.
  std::uint32_t program_trapped = 0;
  /// A pausable module pauses once `gas_used` is higher. It must not exceed `gas_limit`.
  std::atomic<std::uint64_t> pause_limit = 0;
  /// Written only to make the engine compute values. Each needs its own place, or all stores but
  /// the last would be dropped.
  std::array<std::array<std::uint8_t, 16>, kMaxLoopInvariants> discarded{};

  /// Makes the module trap or pause at its next check. Any thread may call this.
  void interrupt() {
    gas_limit.store(0);
    pause_limit.store(0);
  }

  /// Sets `pause_limit` without undoing an interruption, even one that happens at the same time.
  void set_pause_limit(std::uint64_t gas) {
    pause_limit.store(gas);
    if (gas_limit.load() == 0) pause_limit.store(0);
  }
};

}  // namespace vcp::wasm
