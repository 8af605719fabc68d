// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

namespace vcp::wasm {

/// Gives a Machine access to an engine's instance of a pausable module, through the exports that
/// rewrite/pause/pause_plan.hpp names. A function that returns false or nullopt has stopped the
/// call.
class MachineEngine {
 public:
  virtual ~MachineEngine() = default;

  /// Charges for the instantiation and creates the instance, which runs no code. Puts a host
  /// function of the type (i32) -> () that calls `hook` at PausePlan::hook_link in the links.
  [[nodiscard]] virtual bool instantiate(std::function<void(std::uint32_t)> hook) = 0;

  /// Calls the function kHelperExport. Like any host function, it keeps Call::gas_used up to date.
  [[nodiscard]] virtual std::optional<std::uint32_t> call_helper(std::uint32_t link,
                                                                 std::uint32_t argument) = 0;

  /// Instantiates the second copy of a function, unless that has been done. Its imports are the
  /// instance's exports of the same names. The next call of a helper enters it.
  [[nodiscard]] virtual bool add_second_copy(std::uint32_t function) = 0;

  /// Sets the gas count above which the program pauses. An interruption must stay in effect. Any
  /// thread may call this.
  virtual void set_pause_limit(std::uint64_t gas) = 0;
  virtual void set_depth(std::uint32_t depth) = 0;

  /// These access the global that is exported for a slot. An i32 is extended with zeros.
  [[nodiscard]] virtual std::uint64_t slot(std::uint32_t index) = 0;
  virtual void set_slot(std::uint32_t index, std::uint64_t value) = 0;

  [[nodiscard]] virtual std::uint32_t table_size(std::uint32_t table) = 0;
  [[nodiscard]] virtual bool grow_table(std::uint32_t table, std::uint32_t added) = 0;

  /// Returns 0 for a null element, and otherwise a number that only references to the same function
  /// share. Imports of the same name may count as one function or as several.
  [[nodiscard]] virtual std::uint64_t identify(std::uint32_t table, std::uint32_t index) = 0;

  /// Sets an element to the one at `link` in the links.
  virtual void set_element(std::uint32_t table, std::uint32_t index, std::uint32_t link) = 0;
};

}  // namespace vcp::wasm
