// SPDX-License-Identifier: Apache-2.0
#include "browser_machine.hpp"

#include <array>
#include <string>
#include <utility>

#include "rewrite/browser/browser_module.hpp"

namespace vcp::wasm {
namespace {

BrowserMachine* hooked_machine = nullptr;

std::uint32_t export_named(const std::string& name) {
  return worker::find_export(name.data(), name.size());
}

}  // namespace

// The pausable variant exports no start function, so BrowserCall::instantiate runs no code.
bool BrowserMachine::instantiate(std::function<void(std::uint32_t)> hook) {
  if (!call_.instantiate()) return false;
  hook_ = std::move(hook);
  hooked_machine = this;
  worker::copy_element(exported_table(plan_.links_table()), plan_.hook_link(), worker::kCoreTable,
                       reinterpret_cast<std::uintptr_t>(&call_hook));
  return true;
}

void BrowserMachine::call_hook(std::uint32_t argument) {
  hooked_machine->call_.enter_host();
  hooked_machine->hook_(argument);
  hooked_machine->call_.leave_host();
}

std::optional<std::uint32_t> BrowserMachine::call_helper(std::uint32_t link,
                                                         std::uint32_t argument) {
  static const FunctionType kType{.params = {ValueType::i32, ValueType::i32},
                                  .results = {ValueType::i32}};
  std::array<ScalarBits, 2> values{link, argument};
  if (!call_.call_export(kHelperExport, kType, values)) return std::nullopt;
  return static_cast<std::uint32_t>(values[0]);
}

bool BrowserMachine::add_second_copy(std::uint32_t function) {
  if (!second_copies_.insert(function).second) return true;
  const Result<std::string> binary = second_copy_for_browsers(plan_, function);
  if (!binary) worker::give_up(binary.error().message);
  return call_.browser_can("compile the code that resumes a function",
                           worker::link(binary->data(), binary->size()));
}

void BrowserMachine::set_pause_limit(std::uint64_t gas) {
  worker::set_global(AddedGlobal::pause_limit, static_cast<std::int64_t>(gas - call_.gas_limit()));
}

void BrowserMachine::set_depth(std::uint32_t depth) {
  worker::set_global(AddedGlobal::depth, depth);
}

std::uint64_t BrowserMachine::slot(std::uint32_t index) {
  return worker::get_slot(exported_slot(index));
}

void BrowserMachine::set_slot(std::uint32_t index, std::uint64_t value) {
  worker::set_slot(exported_slot(index), value);
}

std::uint32_t BrowserMachine::table_size(std::uint32_t table) {
  return worker::table_size(exported_table(table));
}

bool BrowserMachine::grow_table(std::uint32_t table, std::uint32_t added) {
  return call_.browser_can("enlarge a table", worker::grow_table(exported_table(table), added));
}

std::uint64_t BrowserMachine::identify(std::uint32_t table, std::uint32_t index) {
  return worker::identify(exported_table(table), index);
}

void BrowserMachine::set_element(std::uint32_t table, std::uint32_t index, std::uint32_t link) {
  worker::copy_element(exported_table(table), index, exported_table(plan_.links_table()), link);
}

std::uint32_t BrowserMachine::exported_slot(std::uint32_t index) {
  const auto [entry, is_new] = slots_.try_emplace(index);
  if (is_new) entry->second = export_named(slot_export(index));
  return entry->second;
}

std::uint32_t BrowserMachine::exported_table(std::uint32_t index) {
  const auto [entry, is_new] = tables_.try_emplace(index);
  if (is_new) entry->second = export_named(pause_export(ExternKind::table, index));
  return entry->second;
}

}  // namespace vcp::wasm
