// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <unordered_map>

#include "machine_engine.hpp"
#include "machine_state.hpp"

namespace vcp::wasm {

/// Moves words between the host and an instance's slots and tables.
class Slots {
 public:
  Slots(const PausePlan& plan, MachineEngine& engine) : plan_(plan), engine_(engine) {}

  [[nodiscard]] Words read(const WordTypes& types);

  /// Writes the words from the place `first` on.
  void write(const WordTypes& types, const Words& words, std::size_t first = 0);

  [[nodiscard]] Words read_table(std::uint32_t table);

  /// Grows a table to hold the elements, and sets them. Returns false if it has stopped the call.
  [[nodiscard]] bool write_table(std::uint32_t table, const Words& elements);

 private:
  std::uint64_t read_element(std::uint32_t table, std::uint32_t index);
  void write_element(std::uint32_t table, std::uint32_t index, std::uint64_t word);

  const PausePlan& plan_;
  MachineEngine& engine_;
  std::unordered_map<std::uint64_t, std::uint64_t> word_of_identity_;  ///< filled when first needed
};

}  // namespace vcp::wasm
