// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "vcp/wasm/session.hpp"

namespace vcp::circom {

/// The sizes of the input signals, for calculators from circom 2.0.0 to 2.0.3, which export no
/// function that reports them. Without the sizes, an extra value would silently spill into the next
/// signal.
///
/// The sizes are derived from the table that `setInputSignal` uses to look up a signal. In these
/// versions it has 256 entries (u64 hash of the name, u32 position or 0 if unused), at a fixed
/// offset from the memory shared with the host. Input signals are stored consecutively.
class SignalTable {
 public:
  /// Reads the table. Call this after `init`. Returns nullopt if the session has ended.
  [[nodiscard]] static std::optional<SignalTable> read(wasm::Session& session,
                                                       std::uint32_t shared_memory);

  /// Returns the number of values in the signal with this hash, or -1 if there is no such signal.
  [[nodiscard]] std::int32_t size(std::uint64_t name_hash) const;

  /// Returns the total number of values in all signals.
  [[nodiscard]] std::int32_t values() const { return values_; }

 private:
  std::map<std::uint64_t, std::int32_t> sizes_;
  std::int32_t values_ = 0;
};

}  // namespace vcp::circom
