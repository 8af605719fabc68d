// SPDX-License-Identifier: Apache-2.0
#include "wasmtime_machine.hpp"

#include <fmt/format.h>

#include <array>
#include <span>
#include <utility>

#include "vcp/base/check.hpp"

namespace vcp::wasm {

WasmtimeMachine::WasmtimeMachine(Run& run, const Program& program)
    : run_(run),
      program_(program),
      plan_(program.pausable->plan()),
      counters_(*run.state().memory.counters) {}

bool WasmtimeMachine::instantiate(std::function<void(std::uint32_t)> hook) {
  if (!run_.instantiate(*program_.instance_pre)) return false;
  for (std::uint32_t table = 0; table <= plan_.links_table(); ++table) {
    tables_.push_back(run_.find_export(pause_export(ExternKind::table, table)).value().of.table);
  }
  hook_ = std::move(hook);
  const FunctionTypePtr type(wasm_functype_new_1_0(wasm_valtype_new_i32()));
  wasmtime_val_t function{.kind = WASMTIME_FUNCREF, .of = {}};
  wasmtime_func_new_unchecked(run_.context(), type.get(), call_hook, this, nullptr,
                              &function.of.funcref);
  const ErrorPtr error(
      wasmtime_table_set(run_.context(), &tables_.back(), plan_.hook_link(), &function));
  VCP_CHECK(error == nullptr);
  return true;
}

wasm_trap_t* WasmtimeMachine::call_hook(void* self, wasmtime_caller_t* caller,
                                        wasmtime_val_raw_t* values, std::size_t) noexcept {
  return enter_host(caller, [self, values](Call&) {
    static_cast<WasmtimeMachine*>(self)->hook_(static_cast<std::uint32_t>(values[0].i32));
  });
}

std::optional<std::uint32_t> WasmtimeMachine::call_helper(std::uint32_t link,
                                                          std::uint32_t argument) {
  std::array values{wasmtime_val_raw_t{.i32 = static_cast<std::int32_t>(link)},
                    wasmtime_val_raw_t{.i32 = static_cast<std::int32_t>(argument)}};
  if (!run_.call(kHelperExport, values)) return std::nullopt;
  return static_cast<std::uint32_t>(values[0].i32);
}

// --- Second copies

bool WasmtimeMachine::add_second_copy(std::uint32_t function) {
  WasmtimeCall& call = run_.state();
  if (!copies_.contains(function)) {
    if (copies_.size() == kMaxSecondCopies) {
      call.stop(
          RunStatus::node_error,
          fmt::format("more than {} different functions had to be resumed", kMaxSecondCopies));
      return false;
    }
    if (copied_bytes_ > kMaxSecondCopyBytes) {
      call.stop(RunStatus::node_error,
                fmt::format("the functions that had to be resumed have more than {} bytes",
                            kMaxSecondCopyBytes));
      return false;
    }
    auto copy = program_.pausable->second_copy(function, call.invocation.stop);
    call.check_time();
    if (!copy) {
      call.stop(RunStatus::node_error,
                fmt::format("function {} cannot be resumed: {}", function, copy.error().message));
    }
    if (call.stopped() || !link(*(*copy)->module)) return false;
    copied_bytes_ += (*copy)->bytes;
    copies_[function] = std::move(*copy);
  }
  run_.expect_traps_in(*copies_[function]);
  return true;
}

bool WasmtimeMachine::link(const wasmtime_module_t& copy) {
  wasm_importtype_vec_t wanted;
  wasmtime_module_imports(&copy, &wanted);
  const std::unique_ptr<wasm_importtype_vec_t, Deleter<wasm_importtype_vec_delete>> owner(&wanted);
  std::vector<wasmtime_extern_t> imports;
  for (const wasm_importtype_t* item : std::span(wanted.data, wanted.size)) {
    const wasm_name_t* name = wasm_importtype_name(item);
    imports.push_back(run_.find_export({name->data, name->size}).value());
  }
  return run_.link(copy, imports);
}

// --- Slots and tables

const wasmtime_global_t& WasmtimeMachine::global_of(std::uint32_t slot) {
  for (auto next = static_cast<std::uint32_t>(slots_.size()); next <= slot; ++next) {
    slots_.push_back(run_.find_export(slot_export(next)).value().of.global);
  }
  return slots_[slot];
}

std::uint64_t WasmtimeMachine::slot(std::uint32_t index) {
  wasmtime_val_t value;
  wasmtime_global_get(run_.context(), &global_of(index), &value);
  if (value.kind == WASMTIME_I32) return static_cast<std::uint32_t>(value.of.i32);
  return static_cast<std::uint64_t>(value.of.i64);
}

void WasmtimeMachine::set_slot(std::uint32_t index, std::uint64_t value) {
  const wasmtime_val_t narrow{.kind = WASMTIME_I32,
                              .of = {.i32 = static_cast<std::int32_t>(value)}};
  const wasmtime_val_t wide{.kind = WASMTIME_I64, .of = {.i64 = static_cast<std::int64_t>(value)}};
  const bool is_wide = type_of_slot(index) == ValueType::i64;
  const ErrorPtr error(
      wasmtime_global_set(run_.context(), &global_of(index), is_wide ? &wide : &narrow));
  VCP_CHECK(error == nullptr);
}

std::uint32_t WasmtimeMachine::table_size(std::uint32_t table) {
  return static_cast<std::uint32_t>(wasmtime_table_size(run_.context(), &tables_[table]));
}

bool WasmtimeMachine::grow_table(std::uint32_t table, std::uint32_t added) {
  const wasmtime_val_t null = element(plan_.links_table(), plan_.null_link());
  std::uint64_t size = 0;
  const ErrorPtr error(wasmtime_table_grow(run_.context(), &tables_[table], added, &null, &size));
  if (error != nullptr) run_.state().stop(RunStatus::node_error, message(*error));
  return error == nullptr;
}

wasmtime_val_t WasmtimeMachine::element(std::uint32_t table, std::uint32_t index) {
  wasmtime_val_t value;
  const bool exists = wasmtime_table_get(run_.context(), &tables_[table], index, &value);
  VCP_CHECK(exists);
  return value;
}

std::uint64_t WasmtimeMachine::identify(std::uint32_t table, std::uint32_t index) {
  const wasmtime_func_t function = element(table, index).of.funcref;
  if (wasmtime_funcref_is_null(&function)) return 0;
  return reinterpret_cast<std::uintptr_t>(wasmtime_func_to_raw(run_.context(), &function));
}

void WasmtimeMachine::set_element(std::uint32_t table, std::uint32_t index, std::uint32_t link) {
  const wasmtime_val_t value = element(plan_.links_table(), link);
  const ErrorPtr error(wasmtime_table_set(run_.context(), &tables_[table], index, &value));
  VCP_CHECK(error == nullptr);
}

}  // namespace vcp::wasm
