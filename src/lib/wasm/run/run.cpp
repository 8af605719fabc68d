// SPDX-License-Identifier: Apache-2.0
#include "run.hpp"

#include <fmt/format.h>

#include <utility>

#include "files/file_tree.hpp"
#include "trap.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

/// Returns true for the traps that programs typically hit after a failed allocation.
bool is_failed_allocation(wasmtime_trap_code_t code) {
  return code == WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED ||
         code == WASMTIME_TRAP_CODE_MEMORY_OUT_OF_BOUNDS;
}

}  // namespace

Run::Run(wasm_engine_t& engine, const ModuleInfo& info, const Invocation& invocation)
    : call_(invocation),
      store_(wasmtime_store_new(&engine, &call_, nullptr)),
      context_(wasmtime_store_context(store_.get())) {
  call_.memory.has_memory = info.has_memory;
  const ShapeLimits shape;
  call_.arm(*store_, shape.table_elements, shape.tables);
}

bool Run::instantiate(wasmtime_instance_pre_t& instance_pre) {
  wasm_trap_t* trap = nullptr;
  const ErrorPtr error(
      wasmtime_instance_pre_instantiate(&instance_pre, context_, &instance_, &trap));
  return succeeded(error.get(), TrapPtr(trap));
}

bool Run::call(std::string_view name, std::span<wasmtime_val_raw_t> values) {
  wasmtime_extern_t item;
  const bool found =
      wasmtime_instance_export_get(context_, &instance_, name.data(), name.size(), &item);
  if (!found || item.kind != WASMTIME_EXTERN_FUNC) {
    call_.stop(RunStatus::node_error, fmt::format("the engine cannot find the function {}", name));
    return false;
  }
  wasm_trap_t* trap = nullptr;
  const ErrorPtr error(
      wasmtime_func_call_unchecked(context_, &item.of.func, values.data(), values.size(), &trap));
  return succeeded(error.get(), TrapPtr(trap));
}

/// Returns true on success, and otherwise records the reason. Stopping the call also produces a
/// trap, in which case the original reason is kept.
bool Run::succeeded(const wasmtime_error_t* error, const TrapPtr& failure) {
  if (error == nullptr && failure == nullptr) return !call_.stopped();
  if (call_.stopped()) return false;
  if (error != nullptr) {
    call_.stop(RunStatus::node_error, message(*error));
  } else {
    classify(*failure);
  }
  return false;
}

void Run::classify(const wasm_trap_t& failure) {
  wasmtime_trap_code_t code = 0;
  const bool known = wasmtime_trap_code(&failure, &code);  // false for an uncaught exception
  gas_exact_ = !known || gas_is_exact(code);
  if (known && code == WASMTIME_TRAP_CODE_OUT_OF_FUEL) {
    call_.stop(RunStatus::out_of_gas, {});
  } else if (known && code == WASMTIME_TRAP_CODE_STACK_OVERFLOW) {
    call_.stop(RunStatus::stack_overflow, describe(failure));
  } else if (call_.memory.over_limit && (!known || is_failed_allocation(code))) {
    call_.stop(RunStatus::out_of_memory,
               fmt::format("{}, after the program hit its memory limit of {} bytes",
                           describe(failure), call_.memory.limit_bytes));
  } else {
    call_.stop(RunStatus::trap, describe(failure));
  }
}

Outcome Run::finish() {
  Outcome outcome;
  outcome.status = call_.stop_status().value_or(RunStatus::ok);
  outcome.detail = std::move(call_.stop_detail());
  if (call_.memory.over_exceptions) {  // overrides whatever happened before it was detected
    outcome.status = RunStatus::out_of_memory;
    outcome.detail =
        fmt::format("the program's live exceptions use more than {} bytes", kMaxExceptionBytes);
    gas_exact_ = false;
  }
  settle_gas(outcome);
  if (call_.memory.host_failed) {
    outcome.status = RunStatus::node_error;
    outcome.detail = "this machine is out of memory, although the task is within its limit" +
                     describe_limits({Resource::address_space, Resource::data});
  } else if (outcome.status == RunStatus::node_error) {
    outcome.detail = with_limit_hint(std::move(outcome.detail));
  }
  outcome.exit_code = call_.wasi.exit_code;
  outcome.clock_ns = call_.wasi.clock.elapsed_ns();
  if (outcome.status == RunStatus::exit_code) {
    outcome.detail = fmt::format("the program exited with code {}", outcome.exit_code);
  }
  take_files(outcome);
  if (outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code) {
    outcome.output = std::move(call_.output);
  }
  KeptLog log = std::move(call_.log).take();
  outcome.log = std::move(log.text);
  outcome.log_truncated = log.omitted > 0;
  outcome.log_cut_at = log.cut_at;
  outcome.log_omitted = log.omitted;
  return outcome;
}

/// Collects the files in the output directory, if there is one and the program exited normally.
void Run::take_files(Outcome& outcome) {
  const bool ended = outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code;
  if (!ended || !call_.invocation.output_directory || !call_.wasi.files) return;
  auto written = call_.wasi.files->written();
  if (written) {
    outcome.files = std::make_shared<const OutputFiles>(std::move(*written));
  } else {
    outcome.status = RunStatus::output_too_large;
    outcome.detail = std::move(written.error().message);
  }
}

/// Computes the gas used. The engine was given the limit plus one, so no fuel left means out of
/// gas, regardless of how the program ended. If the engine undercounted, the whole limit is
/// charged.
void Run::settle_gas(Outcome& outcome) {
  const std::uint64_t limit = call_.gas_limit();
  const std::uint64_t left = call_.fuel_left();
  outcome.gas_used = !gas_exact_ || left == 0 ? limit : limit + 1 - left;
  const bool ended_by_program =
      outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code ||
      outcome.status == RunStatus::trap || outcome.status == RunStatus::out_of_memory;
  if (outcome.status == RunStatus::out_of_gas || (left == 0 && gas_exact_ && ended_by_program)) {
    outcome.status = RunStatus::out_of_gas;
    outcome.detail = fmt::format("the gas limit of {} is used up", limit);
    outcome.gas_used = limit;
  }
}

}  // namespace vcp::wasm
