// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine_code.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// A bulk operation with a constant length up to this is charged without checking the limit.
inline constexpr std::uint64_t kSmallBulkLength = 128;

/// Adds the counting of gas and call depth to one function. The costs, and the places at which the
/// limit is checked, are those of Wasmtime 48's fuel, which earlier releases used.
///
/// Most blocks need no addition at run time. Their cost stays pending, and is added only where
/// paths with different pending amounts meet.
class Metering {
 public:
  /// `max_memory_bytes` is the size to which the type of the program's memory lets it grow.
  /// Pause sites take over the checks at the entry and at loops. They need the count in its local,
  /// with 1 pending at the entry, and nothing before a loop, at its head and after a call.
  Metering(const DecodedFunction& function, std::uint64_t max_memory_bytes, EngineCode& counters,
           bool has_pause_sites);

  /// Each of these writes the code that belongs at the place that it names. The caller must wrap
  /// the body in a block, so that branches out of the function also arrive at its exit.
  void at_entry();
  void before(std::size_t index);
  void after(std::size_t index);
  void at_exit();

 private:
  /// The ways in which a label is used that leave no room for an addition on the way to it.
  struct LabelUse {
    bool in_table = false;
    bool catches = false;
  };

  struct Label {
    std::uint16_t opcode = 0;
    bool catches = false;
    std::optional<std::uint64_t> pending = {};  ///< the amount pending on every path to the label
    std::uint64_t pending_at_if = 0;
  };

  void find_label_uses();
  void find_free_paths_to_loops();
  void open(std::size_t index);
  void close();
  void branch(const Instruction& instruction);
  void arrive_at(Label& label);
  void settle(std::uint64_t pending);
  void charge_length(std::size_t index);
  void leave_function();
  [[nodiscard]] bool may_never_be_in_bounds(std::size_t index) const;
  [[nodiscard]] std::optional<std::uint64_t> constant_operand(std::size_t index) const;

  const DecodedFunction& function_;
  std::uint64_t max_memory_bytes_;
  EngineCode& counters_;
  bool has_pause_sites_;
  /// Indexed by the instruction that opens a block. The function's own label uses the last entry.
  std::vector<LabelUse> uses_;
  /// Whether control goes from an instruction straight to a loop, with no gas charged on the way.
  std::vector<bool> leads_to_loop_;
  bool is_leaf_ = true;  ///< A function that neither calls nor catches need not raise the depth.
  std::vector<Label> labels_;
  std::size_t open_loops_ = 0;
  std::uint64_t pending_ = 0;
  bool is_reachable_ = true;  ///< May also be true for code that cannot be reached.
};

}  // namespace vcp::wasm
