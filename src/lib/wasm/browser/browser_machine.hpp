// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "browser_call.hpp"
#include "machine/machine_engine.hpp"
#include "rewrite/pause/pause_plan.hpp"

namespace vcp::wasm {

/// The browser's instance of a pausable BrowserModule. A core can have only one.
class BrowserMachine final : public MachineEngine {
 public:
  /// Both arguments must outlive the machine.
  BrowserMachine(BrowserCall& call, const PausePlan& plan) : call_(call), plan_(plan) {}

  bool instantiate(std::function<void(std::uint32_t)> hook) override;
  std::optional<std::uint32_t> call_helper(std::uint32_t link, std::uint32_t argument) override;
  bool add_second_copy(std::uint32_t function) override;
  void set_pause_limit(std::uint64_t gas) override;
  void set_depth(std::uint32_t depth) override;
  std::uint64_t slot(std::uint32_t index) override;
  void set_slot(std::uint32_t index, std::uint64_t value) override;
  std::uint32_t table_size(std::uint32_t table) override;
  bool grow_table(std::uint32_t table, std::uint32_t added) override;
  std::uint64_t identify(std::uint32_t table, std::uint32_t index) override;
  void set_element(std::uint32_t table, std::uint32_t index, std::uint32_t link) override;

 private:
  static void call_hook(std::uint32_t argument);
  std::uint32_t exported_slot(std::uint32_t index);
  std::uint32_t exported_table(std::uint32_t index);

  BrowserCall& call_;
  const PausePlan& plan_;
  std::function<void(std::uint32_t)> hook_;
  std::set<std::uint32_t> second_copies_;
  // These two map an index to the result of worker::find_export.
  std::map<std::uint32_t, std::uint32_t> slots_;
  std::map<std::uint32_t, std::uint32_t> tables_;
};

}  // namespace vcp::wasm
