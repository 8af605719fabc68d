// SPDX-License-Identifier: Apache-2.0
#include "run.hpp"

#include <fmt/format.h>

#include <utility>

#include "rewrite/stack_pointer.hpp"
#include "trap.hpp"
#include "vcp/base/text/released_words.hpp"
#include "wasm_stack.hpp"

namespace vcp::wasm {
namespace {

TrapKind kind_of_trap(wasmtime_trap_code_t code) {
  if (code == WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED) return TrapKind::unreachable;
  return code == WASMTIME_TRAP_CODE_MEMORY_OUT_OF_BOUNDS ? TrapKind::memory_bounds
                                                         : TrapKind::other;
}

}  // namespace

Run::Run(const Program& program, const Invocation& invocation)
    : program_(program),
      call_(program, invocation),
      store_(wasmtime_store_new(program.runtime->engine.get(), &call_, nullptr)),
      context_(wasmtime_store_context(store_.get())) {
  // MemoryPool enforces the real memory limit, because it can detect when the limit is hit.
  constexpr std::int64_t kMemoryBytes = std::int64_t{4} << 30;
  constexpr std::int64_t kMemories = 2;  // the program's and the counters
  const ShapeLimits shape;
  const bool is_pausable = program.pausable != nullptr;
  const std::size_t instances = is_pausable ? 1 + kMaxSecondCopies : 1;
  const std::size_t tables = shape.tables + (is_pausable ? 2 : 0);  // the links and the exceptions
  wasmtime_store_limiter(
      store_.get(), kMemoryBytes, static_cast<std::int64_t>(shape.table_elements),
      static_cast<std::int64_t>(instances), static_cast<std::int64_t>(tables), kMemories);
}

/// Calls `enter`, which runs code of the module. Returns true on success, and otherwise records the
/// reason. Stopping the call also produces a trap, in which case the original reason is kept.
template <class Enter>
bool Run::succeeds(Enter enter) {
  ErrorPtr error;
  wasm_trap_t* trap = nullptr;
  if (!on_wasm_stack([&] { error.reset(enter(&trap)); })) {
    call_.memory.host_failed = true;
    call_.check_time();
  }
  const TrapPtr failure(trap);
  if (call_.stopped()) return false;
  // During instantiation, the C API reports an uncaught exception as an error instead of a trap.
  if (error != nullptr && wasmtime_context_has_exception(context_)) {
    call_.stop(RunStatus::trap, "uncaught exception in the start function");
  }
  if (error != nullptr) call_.stop(RunStatus::node_error, message(*error));
  if (failure != nullptr) classify(*failure);
  return !call_.stopped();
}

bool Run::instantiate(wasmtime_instance_pre_t& instance_pre) {
  return call_.charge(program_.instantiation_gas) && succeeds([&](wasm_trap_t** trap) {
           return wasmtime_instance_pre_instantiate(&instance_pre, context_, &instance_, trap);
         });
}

bool Run::link(const wasmtime_module_t& module, std::span<const wasmtime_extern_t> imports) {
  wasmtime_instance_t added;
  return succeeds([&](wasm_trap_t** trap) {
    return wasmtime_instance_new(context_, &module, imports.data(), imports.size(), &added, trap);
  });
}

std::optional<wasmtime_extern_t> Run::find_export(std::string_view name) {
  wasmtime_extern_t item;
  const bool found =
      wasmtime_instance_export_get(context_, &instance_, name.data(), name.size(), &item);
  return found ? std::optional(item) : std::nullopt;
}

bool Run::call(std::string_view name, std::span<wasmtime_val_raw_t> values) {
  const auto item = find_export(name);
  if (!item || item->kind != WASMTIME_EXTERN_FUNC) {
    call_.stop(RunStatus::node_error, fmt::format("the engine cannot find the function {}", name));
    return false;
  }
  const bool has_returned = succeeds([&](wasm_trap_t** trap) {
    return wasmtime_func_call_unchecked(context_, &item->of.func, values.data(), values.size(),
                                        trap);
  });
  const auto& status = call_.stop_status();
  if (status == RunStatus::trap || status == RunStatus::out_of_memory) examine_stack();
  return has_returned;
}

void Run::examine_stack() {
  const auto item = find_export(kStackPointerExport);
  if (!item || item->kind != WASMTIME_EXTERN_GLOBAL) return;
  wasmtime_val_t value;
  wasmtime_global_get(context_, &item->of.global, &value);
  if (value.kind == WASMTIME_I32) call_.examine_stack(value.of.i32);
}

void Run::classify(const wasm_trap_t& failure) {
  wasmtime_trap_code_t code = 0;
  const bool known = wasmtime_trap_code(&failure, &code);  // false for an uncaught exception
  const TrapKind kind = known ? kind_of_trap(code) : TrapKind::uncaught_exception;
  const Counters& counters = call_.counters();
  if (kind == TrapKind::unreachable && counters.program_trapped == 0) {
    // An interruption comes first, because the place at which it strikes must not decide a result.
    if (counters.gas_limit != call_.gas_limit()) return call_.check_time();
    return call_.stop_on_failed_check(name_function(failure, copy_));
  }
  if (known && code == WASMTIME_TRAP_CODE_STACK_OVERFLOW) {
    return call_.stop_on_full_stack(
        fmt::format("{}{} bytes is full{}, before the limit of {} nested calls", kFullStackDetail,
                    wasm_stack_bytes(), name_function(failure, copy_), kMaxCallDepth));
  }
  call_.stop_on_trap(kind, call_.memory.over_limit, describe(failure, program_.offsets, copy_));
}

Outcome Run::finish() {
  trim_wasm_stack();
  return call_.finish();
}

}  // namespace vcp::wasm
