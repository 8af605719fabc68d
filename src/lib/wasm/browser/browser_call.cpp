// SPDX-License-Identifier: Apache-2.0
#include "browser_call.hpp"

#include <fmt/format.h>

#include <utility>

#include "rewrite/browser/browser_module.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm {
namespace {

using worker::Ending;

constexpr std::string_view kHostAborted =
    "this browser ran out of stack or memory in a host function";

std::string browser_message() {
  std::string text(200, '\0');
  text.resize(worker::describe_ending(text.data(), text.size()));
  return text;
}

bool is_over_memory_limit() { return worker::get_global(AddedGlobal::over_limit) != 0; }

}  // namespace

// --- Running the program

bool BrowserCall::instantiate() {
  if (!charge(instantiation_.gas)) return false;
  if (instantiation_.traps) {
    stop_on_trap(TrapKind::other, false, "a data or element segment is out of bounds");
    return false;
  }
  if (!browser_can("instantiate the module", worker::instantiate())) return false;
  worker::set_global(AddedGlobal::memory_pages,
                     static_cast<std::int64_t>(invocation.limits.memory_bytes / kPageBytes));
  const Ending started = invoke(kStartExport, {}, nullptr);
  if (started == Ending::exception)
    stop(RunStatus::trap, "uncaught exception in the start function");
  return succeeds(started);
}

bool BrowserCall::call(std::string_view name, std::span<ScalarBits> values) {
  return call_export(function_export(name), *info_.function(name), values);
}

bool BrowserCall::call_export(std::string_view name, const FunctionType& type,
                              std::span<ScalarBits> values) {
  return succeeds(invoke(name, type, values.data()));
}

bool BrowserCall::browser_can(std::string_view action, Ending ending) {
  if (ending == Ending::returned) return true;
  hand_back(fmt::format("this browser cannot {}: {}", action, browser_message()));
  return false;
}

Ending BrowserCall::invoke(std::string_view name, const FunctionType& type, ScalarBits* values) {
  save_gas();
  const Ending ending =
      worker::invoke(name.data(), name.size(), type.params.data(), type.params.size(),
                     type.results.data(), type.results.size(), values);
  if (is_in_host_) worker::give_up(kHostAborted);
  load_gas();
  shortages.memory = is_over_memory_limit();
  return ending;
}

/// Returns true if the program has returned, and otherwise records the reason.
bool BrowserCall::succeeds(Ending ending) {
  if (stopped()) return false;
  switch (ending) {
    case Ending::returned:
      return true;
    case Ending::trap:
      classify_trap();
      examine_stack(worker::stack_pointer());
      break;
    case Ending::exception:
      stop_on_trap(TrapKind::uncaught_exception, is_over_memory_limit(), "uncaught exception");
      break;
    case Ending::browser_failure:
      hand_back("this browser ran out of stack or memory within the task's limits: " +
                browser_message());
      break;
  }
  return false;
}

void BrowserCall::classify_trap() {
  const auto mark = static_cast<std::uint32_t>(worker::get_global(AddedGlobal::trap));
  switch (AddedTrap{mark}) {
    case AddedTrap::failed_check:
      return stop_on_failed_check({});
    case AddedTrap::growth_refused:
      return hand_back("this browser is out of memory, although the task is within its limit");
    case AddedTrap::many_throws:
      return hand_back("the program throws more exceptions than a browser can account for");
    case AddedTrap::none:
      // Only here does it matter whether the trap was an access out of bounds.
      if (is_over_memory_limit()) {
        return hand_back(
            "the program trapped after it hit its memory limit, and a browser does "
            "not tell whether that is out_of_memory");
      }
      return stop_on_trap(TrapKind::other, false, browser_message());
  }
  stop_on_trap(TrapKind::unreachable, is_over_memory_limit(),
               fmt::format("unreachable executed at byte {}", mark));
}

// --- Host functions

void BrowserCall::enter_host() {
  if (std::exchange(is_in_host_, true)) worker::give_up(kHostAborted);
  load_gas();
}

void BrowserCall::leave_host() {
  save_gas();
  is_in_host_ = false;
  if (stopped()) __builtin_trap();
}

// A timeout ends the worker without an outcome, so the page needs the hint in advance.
void BrowserCall::note_clock_read() {
  if (!timeout_hint().empty()) return;
  Call::note_clock_read();
  if (!timeout_hint().empty()) worker::report("timeoutHint", timeout_hint());
}

void BrowserCall::load_gas() {
  gas_used_ = static_cast<std::uint64_t>(worker::get_global(AddedGlobal::gas)) + gas_limit();
}

void BrowserCall::save_gas() const {
  worker::set_global(AddedGlobal::gas, static_cast<std::int64_t>(gas_used_ - gas_limit()));
}

// --- The program's memory

std::uint64_t BrowserCall::memory_bytes() const {
  return info_.has_memory ? worker::memory_pages() * kPageBytes : 0;
}

bool BrowserCall::in_memory(std::uint32_t pointer, std::uint64_t size) const {
  return info_.has_memory && pointer + size <= memory_bytes();
}

std::string_view BrowserCall::read(std::uint32_t pointer, std::uint32_t size) const {
  char* const copy = buffer_for(pointer, size).data();
  worker::read_memory(pointer, copy, size);
  return {copy, size};
}

void BrowserCall::write(std::uint32_t pointer, std::string_view bytes) const {
  worker::write_memory(pointer, bytes.data(), bytes.size());
}

std::span<char> BrowserCall::buffer_for(std::uint32_t, std::uint32_t size) const {
  if (buffer_.size() < size) buffer_.resize(size);
  return {buffer_.data(), size};
}

}  // namespace vcp::wasm
