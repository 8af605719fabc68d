// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "shortages.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/wasm/invocation.hpp"
#include "wasi/state.hpp"

namespace vcp::wasm {

/// The kinds of trap that the outcome of a call depends on.
enum class TrapKind : std::uint8_t { unreachable, uncaught_exception, memory_bounds, other };

/// The limits and state of one running call, and the rules that decide its outcome. Each engine
/// adds access to the program's memory and gas count. Not thread-safe.
class Call {
 public:
  explicit Call(const Invocation& invocation);
  virtual ~Call() = default;
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  /// Ends the call when the host function that is running returns. Only the first reason is kept.
  void stop(RunStatus status, std::string detail);
  [[nodiscard]] bool stopped() const { return stop_status_.has_value(); }
  [[nodiscard]] const std::optional<RunStatus>& stop_status() const { return stop_status_; }

  /// Stops the call after one of the program's instructions has trapped. `is_over_memory_limit`
  /// says whether the program has ever asked for more memory than it may have.
  void stop_on_trap(TrapKind kind, bool is_over_memory_limit, std::string description);

  /// Notes whether the program's stack pointer, as it was at a trap, shows an overflow.
  void examine_stack(std::int32_t pointer);

  /// Stops the call after a check of the gas or the call depth has trapped. `place` is empty, or
  /// words such as " in function 7".
  void stop_on_failed_check(std::string_view place);

  /// Stops the call if something outside the program requires that, such as its deadline.
  /// Long-running host functions call this periodically.
  virtual void check_time() = 0;

  /// Returns the maximum gas that the call may use.
  [[nodiscard]] std::uint64_t gas_limit() const { return gas_limit_; }

  /// Returns the gas count, which must be up to date whenever the host runs.
  [[nodiscard]] virtual std::uint64_t& gas_used() = 0;

  /// Charges gas for work done by the host. If the gas runs out, stops the call and returns false.
  [[nodiscard]] bool charge(std::uint64_t gas);

  /// Returns true if the program has a memory that includes the `size` bytes at `pointer`. The
  /// next three functions require that.
  [[nodiscard]] virtual bool in_memory(std::uint32_t pointer, std::uint64_t size) const = 0;

  /// Returns bytes of the program's memory, or a copy. They are valid until its next access.
  [[nodiscard]] virtual std::string_view read(std::uint32_t pointer, std::uint32_t size) const = 0;
  virtual void write(std::uint32_t pointer, std::string_view bytes) const = 0;

  /// Returns a buffer in which to produce bytes for the next `write` to `pointer`. If the engine
  /// allows it, that is the memory itself, and nothing is copied.
  [[nodiscard]] virtual std::span<char> buffer_for(std::uint32_t pointer,
                                                   std::uint32_t size) const = 0;

  /// Offers the engine all bytes of an input file that a read is about to copy to `pointer`, where
  /// they must fit. Returns true if it has put them there by cheaper means. May stop the call.
  [[nodiscard]] virtual bool map_input(std::uint32_t /*pointer*/, std::string_view /*bytes*/) {
    return false;
  }

  /// Counts a read of the clock. The count only serves `timeout_hint`, and is in no saved state.
  virtual void note_clock_read() { ++clock_reads_; }

  /// Returns a clause for the detail of a timeout if a running clock might have prevented it, or
  /// "".
  [[nodiscard]] std::string_view timeout_hint() const;

  /// Returns the outcome. Nothing may run afterwards.
  [[nodiscard]] virtual Outcome finish();

  const Invocation& invocation;
  WasiState wasi;
  std::string output;
  LogBuffer log;
  Shortages shortages;

 protected:
  std::optional<RunStatus> stop_status_;
  std::string stop_detail_;
  bool gas_exact_ = true;

 private:
  void settle_gas(Outcome& outcome);
  void take_files(Outcome& outcome);
  void take_partial_files(Outcome& outcome);
  void warn_of_discarded_result(const Outcome& outcome);

  std::uint64_t gas_limit_;
  std::uint64_t clock_reads_ = 0;
};

}  // namespace vcp::wasm
