// SPDX-License-Identifier: Apache-2.0
#include "run.hpp"

#include <fmt/format.h>

#include <utility>

#include "files/file_tree.hpp"
#include "trap.hpp"
#include "vcp/base/full_stack.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/wasm/process_limits.hpp"
#include "wasm_stack.hpp"

namespace vcp::wasm {
namespace {

/// Returns true for the traps that programs typically hit after a failed allocation.
bool is_failed_allocation(wasmtime_trap_code_t code) {
  return code == WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED ||
         code == WASMTIME_TRAP_CODE_MEMORY_OUT_OF_BOUNDS;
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
  wasmtime_store_limiter(store_.get(), kMemoryBytes,
                         static_cast<std::int64_t>(shape.table_elements), 1,
                         static_cast<std::int64_t>(shape.tables), kMemories);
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

bool Run::call(std::string_view name, std::span<wasmtime_val_raw_t> values) {
  wasmtime_extern_t item;
  const bool found =
      wasmtime_instance_export_get(context_, &instance_, name.data(), name.size(), &item);
  if (!found || item.kind != WASMTIME_EXTERN_FUNC) {
    call_.stop(RunStatus::node_error, fmt::format("the engine cannot find the function {}", name));
    return false;
  }
  return succeeds([&](wasm_trap_t** trap) {
    return wasmtime_func_call_unchecked(context_, &item.of.func, values.data(), values.size(),
                                        trap);
  });
}

void Run::classify(const wasm_trap_t& failure) {
  wasmtime_trap_code_t code = 0;
  const bool known = wasmtime_trap_code(&failure, &code);  // false for an uncaught exception
  const bool is_unreachable = known && code == WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED;
  if (is_unreachable && call_.counters().program_trapped == 0)
    return classify_failed_check(failure);
  // The module does not save its count before an instruction that the processor may refuse.
  gas_exact_ = !known || is_unreachable;
  if (known && code == WASMTIME_TRAP_CODE_STACK_OVERFLOW) {
    call_.stop(
        RunStatus::node_error,
        fmt::format("{}{} bytes is full{}, before the limit of {} nested calls", kFullStackDetail,
                    wasm_stack_bytes(), name_function(failure), kMaxCallDepth));
  } else if (call_.memory.over_limit && (!known || is_failed_allocation(code))) {
    call_.stop(RunStatus::out_of_memory,
               fmt::format("{}, after the program hit its memory limit of {} bytes",
                           describe(failure, program_.offsets), call_.memory.limit_bytes));
  } else {
    call_.stop(RunStatus::trap, describe(failure, program_.offsets));
  }
}

/// Finds out which of the checks that were added to the module has trapped.
void Run::classify_failed_check(const wasm_trap_t& failure) {
  const Counters& counters = call_.counters();
  // An interruption comes first, because the place at which it strikes must not decide a result.
  if (counters.gas_limit != call_.gas_limit()) return call_.check_time();
  if (counters.gas_used >= call_.gas_limit()) return call_.stop(RunStatus::out_of_gas, {});
  gas_exact_ = false;
  call_.stop(RunStatus::stack_overflow,
             fmt::format("call stack exhausted{}: calls may nest {} deep", name_function(failure),
                         kMaxCallDepth));
}

Outcome Run::finish() {
  trim_wasm_stack();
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
    const bool is_too_large = written.error().code == Code::too_large;
    outcome.status = is_too_large ? RunStatus::output_too_large : RunStatus::node_error;
    outcome.detail = std::move(written.error().message);
  }
}

/// Computes the gas used. The module checks the limit only at some instructions, so a count above
/// it means out of gas, however the program ended. If the count is not exact, the whole limit is
/// charged.
void Run::settle_gas(Outcome& outcome) {
  const std::uint64_t limit = call_.gas_limit();
  const bool is_over = call_.counters().gas_used > limit;
  outcome.gas_used = !gas_exact_ || is_over ? limit : call_.counters().gas_used;
  const bool ended_by_program =
      outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code ||
      outcome.status == RunStatus::trap || outcome.status == RunStatus::out_of_memory;
  if (outcome.status == RunStatus::out_of_gas || (is_over && gas_exact_ && ended_by_program)) {
    outcome.status = RunStatus::out_of_gas;
    outcome.detail = fmt::format("the gas limit of {} is used up", limit);
    outcome.gas_used = limit;
  }
}

}  // namespace vcp::wasm
