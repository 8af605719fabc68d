// SPDX-License-Identifier: Apache-2.0
#include "oracle.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

#include "preparation.hpp"
#include "run/imports.hpp"
#include "run/wasmtime_call.hpp"
#include "vcp/base/text/utf8_text.hpp"
#include "vcp/wasm/module_info.hpp"
#include "wasi/wasi.hpp"

namespace vcp::wasm {
namespace {

wasm_engine_t* make_oracle_engine() {
  wasm_config_t* config = wasm_config_new();
  wasmtime_config_consume_fuel_set(config, true);
  wasmtime_config_cranelift_nan_canonicalization_set(config, true);
  wasmtime_config_wasm_relaxed_simd_deterministic_set(config, true);
  wasmtime_config_wasm_exceptions_set(config, true);
  wasmtime_config_wasm_gc_set(config, false);
  wasmtime_config_wasm_function_references_set(config, false);
  wasmtime_config_wasm_multi_memory_set(config, false);
  wasmtime_config_wasm_memory64_set(config, false);
  wasmtime_config_memory_init_cow_set(config, false);  // Mapped data would cost no fuel.
  // These two determine how deep calls can nest.
  wasmtime_config_epoch_interruption_set(config, true);
  wasmtime_config_max_wasm_stack_set(config, 512 * 1024);
#ifdef WASMTIME_FEATURE_PARALLEL_COMPILATION
  wasmtime_config_parallel_compilation_set(config, false);  // ThreadSanitizer misses Rust's locks.
#endif
  return wasm_engine_new_with_config(config);
}

wasm_engine_t* oracle_engine() {
  static const EnginePtr kEngine(make_oracle_engine());
  return kEngine.get();
}

void throw_if_failed(wasmtime_error_t* error) {
  const ErrorPtr owned(error);
  if (owned != nullptr) throw std::runtime_error("the oracle failed: " + message(*owned));
}

std::string reason_for_trap(wasmtime_trap_code_t code) {
  static const std::map<wasmtime_trap_code_t, std::string> kReasons{
      {WASMTIME_TRAP_CODE_STACK_OVERFLOW, "call stack exhausted"},
      {WASMTIME_TRAP_CODE_MEMORY_OUT_OF_BOUNDS, "memory access out of bounds"},
      {WASMTIME_TRAP_CODE_TABLE_OUT_OF_BOUNDS, "table access out of bounds"},
      {WASMTIME_TRAP_CODE_INDIRECT_CALL_TO_NULL, "indirect call to null"},
      {WASMTIME_TRAP_CODE_BAD_SIGNATURE, "indirect call of a function of another type"},
      {WASMTIME_TRAP_CODE_INTEGER_OVERFLOW, "integer overflow"},
      {WASMTIME_TRAP_CODE_INTEGER_DIVISION_BY_ZERO, "integer division by zero"},
      {WASMTIME_TRAP_CODE_BAD_CONVERSION_TO_INTEGER, "invalid conversion of a float to an integer"},
      {WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED, "unreachable executed"}};
  return kReasons.contains(code) ? kReasons.at(code) : "trap";
}

}  // namespace

/// An instance in a store whose fuel is one more than the gas limit.
class Oracle::Instance {
 public:
  /// `host` is the store's data, which the functions of `linker` receive.
  Instance(const Oracle& oracle, std::uint64_t gas, const wasmtime_linker_t& linker,
           WasmtimeCall* host)
      : oracle_(oracle),
        gas_(gas),
        store_(wasmtime_store_new(oracle_engine(), host, nullptr)),
        context_(wasmtime_store_context(store_.get())) {
    wasmtime_store_limiter(store_.get(), static_cast<std::int64_t>(CallLimits().memory_bytes),
                           static_cast<std::int64_t>(ShapeLimits().table_elements), -1, -1, -1);
    throw_if_failed(wasmtime_context_set_fuel(context_, gas + 1));
    wasmtime_context_set_epoch_deadline(context_, 1);
    wasm_trap_t* trap = nullptr;
    throw_if_failed(
        wasmtime_linker_instantiate(&linker, context_, oracle.module_.get(), &instance_, &trap));
    trap_.reset(trap);
  }

  /// Returns the result, or nullopt if this call or an earlier one has trapped.
  std::optional<std::int32_t> call(const Step& step) {
    if (trap_ != nullptr) return std::nullopt;
    const wasmtime_func_t function = find(step.function).value().of.func;
    std::vector<wasmtime_val_raw_t> values(step.arguments.size() + 1);
    for (std::size_t i = 0; i < step.arguments.size(); ++i) values[i].i32 = step.arguments[i];
    wasm_trap_t* trap = nullptr;
    ErrorPtr error(
        wasmtime_func_call_unchecked(context_, &function, values.data(), values.size(), &trap));
    const auto* host = static_cast<const WasmtimeCall*>(wasmtime_context_get_data(context_));
    if (host != nullptr && host->stopped()) return std::nullopt;  // as after `proc_exit`
    throw_if_failed(error.release());
    trap_.reset(trap);
    if (trap_ != nullptr) return std::nullopt;
    const FunctionTypePtr type(wasmtime_func_type(context_, &function));
    return wasm_functype_results(type.get())->size == 0 ? 0 : values[0].i32;
  }

  /// Returns the memory that is exported as "memory", or an empty span.
  std::span<std::uint8_t> memory() {
    const auto item = find("memory");
    if (!item || item->kind != WASMTIME_EXTERN_MEMORY) return {};
    return {wasmtime_memory_data(context_, &item->of.memory),
            wasmtime_memory_data_size(context_, &item->of.memory)};
  }

  [[nodiscard]] Outcome outcome() const {
    std::uint64_t left = 0;
    throw_if_failed(wasmtime_context_get_fuel(context_, &left));
    wasmtime_trap_code_t code = 0;
    const bool has_code = trap_ != nullptr && wasmtime_trap_code(trap_.get(), &code);
    // Wasmtime does not save its counter before the other traps, so they cost the whole limit.
    const bool is_exact = !has_code || code == WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED;
    Outcome outcome;
    outcome.gas_used = is_exact && left > 0 ? gas_ + 1 - left : gas_;
    if (is_exact ? left == 0 : code == WASMTIME_TRAP_CODE_OUT_OF_FUEL) {
      outcome.status = RunStatus::out_of_gas;
      outcome.detail = fmt::format("the gas limit of {} is used up", gas_);
    } else if (trap_ != nullptr) {
      const bool overflowed = has_code && code == WASMTIME_TRAP_CODE_STACK_OVERFLOW;
      outcome.status = overflowed ? RunStatus::stack_overflow : RunStatus::trap;
      outcome.detail = (has_code ? reason_for_trap(code) : "uncaught exception") + place_of_trap();
    }
    return outcome;
  }

 private:
  std::optional<wasmtime_extern_t> find(std::string_view name) {
    wasmtime_extern_t item;
    if (wasmtime_instance_export_get(context_, &instance_, name.data(), name.size(), &item)) {
      return item;
    }
    return std::nullopt;
  }

  [[nodiscard]] std::string place_of_trap() const {
    const FramePtr frame(wasm_trap_origin(trap_.get()));
    if (frame == nullptr) return "";
    const std::uint32_t function = wasm_frame_func_index(frame.get());
    std::string place = fmt::format(" in function {}", function);
    if (const wasm_name_t* name = wasmtime_frame_func_name(frame.get())) {
      place += fmt::format(" ({})", utf8_prefix({name->data, name->size}, 200));
    }
    const std::size_t offset = wasm_frame_module_offset(frame.get());
    if (offset == SIZE_MAX) return place;
    return fmt::format("{} at byte {}", place,
                       original_offset(oracle_.binary_, oracle_.prepared_, function, offset));
  }

  const Oracle& oracle_;
  std::uint64_t gas_;
  StorePtr store_;
  wasmtime_context_t* context_;
  wasmtime_instance_t instance_{};
  TrapPtr trap_;
};

Oracle::Oracle(std::string binary)
    : binary_(std::move(binary)), prepared_(prepare_for_oracle(binary_)) {
  wasmtime_module_t* module = nullptr;
  throw_if_failed(
      wasmtime_module_new(oracle_engine(), as_bytes(prepared_), prepared_.size(), &module));
  module_.reset(module);
}

Observation Oracle::run(std::span<const Step> steps, std::uint64_t gas) const {
  const LinkerPtr linker(wasmtime_linker_new(oracle_engine()));
  Instance instance(*this, gas, *linker, nullptr);
  Observation seen;
  for (const Step& step : steps) {
    if (const auto result = instance.call(step)) seen.results.push_back(*result);
  }
  seen.outcome = instance.outcome();
  if (seen.outcome.status == RunStatus::ok) {
    const std::span memory = instance.memory();
    seen.memory = std::string_view(reinterpret_cast<const char*>(memory.data()), memory.size())
                      .substr(0, std::size_t{1} << 20);
  }
  return seen;
}

Outcome Oracle::run_command(const Invocation& invocation) const {
  Program program;
  program.runtime = std::make_shared<Runtime>();
  WasmtimeCall host(program, invocation);
  open_tree(host);
  const LinkerPtr linker(wasmtime_linker_new(oracle_engine()));
  define_imports(*linker);
  Instance instance(*this, invocation.limits.gas, *linker, &host);
  // The memory never moves. The host does not see it grow, and trusts the program's pointers.
  host.memory.base = instance.memory().data();
  host.memory.size = invocation.limits.memory_bytes;
  (void)instance.call({.function = "_start"});

  Outcome outcome = instance.outcome();
  outcome.status = host.stop_status().value_or(outcome.status);
  outcome.gas_used += host.counters().gas_used;  // Only the host's functions have charged these.
  outcome.output = std::move(host.output);
  return outcome;
}

bool oracle_accepts(std::string_view binary) {
  return ErrorPtr(wasmtime_module_validate(oracle_engine(), as_bytes(binary), binary.size())) ==
         nullptr;
}

}  // namespace vcp::wasm
