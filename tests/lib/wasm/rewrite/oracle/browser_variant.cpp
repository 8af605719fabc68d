// SPDX-License-Identifier: Apache-2.0
#include "browser_variant.hpp"

#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "rewrite/browser/globals.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm {
namespace {

/// Returns true if the processor fuses relaxed multiply-adds, as a browser must for them to run.
bool has_fused_multiply_add() {
#if defined(__x86_64__)
  return __builtin_cpu_supports("fma") != 0;
#else
  return true;
#endif
}

wasm_engine_t* browser_like_engine() {
  static const EnginePtr kEngine = [] {
    wasm_config_t* config = wasm_config_new();
    wasmtime_config_wasm_relaxed_simd_deterministic_set(config, !has_fused_multiply_add());
    wasmtime_config_wasm_exceptions_set(config, true);
    wasmtime_config_wasm_multi_memory_set(config, false);
    // Compiling is most of the time of the tests. Unoptimised frames need more than the oracle's
    // stack.
    constexpr std::size_t kStackBytes = std::size_t{4} << 20;
    wasmtime_config_max_wasm_stack_set(config, kStackBytes);
    wasmtime_config_async_stack_size_set(config, kStackBytes);
    wasmtime_config_cranelift_opt_level_set(config, WASMTIME_OPT_LEVEL_NONE);
#ifdef WASMTIME_FEATURE_PARALLEL_COMPILATION
    wasmtime_config_parallel_compilation_set(config,
                                             false);  // ThreadSanitizer misses Rust's locks.
#endif
    return EnginePtr(wasm_engine_new_with_config(config));
  }();
  return kEngine.get();
}

void require_success(wasmtime_error_t* error) {
  const ErrorPtr owned(error);
  if (owned != nullptr) throw std::runtime_error("the browser variant failed: " + message(*owned));
}

}  // namespace

class BrowserVariant::Instance {
 public:
  Instance(const BrowserVariant& variant, std::uint64_t gas)
      : gas_(gas),
        store_(wasmtime_store_new(browser_like_engine(), nullptr, nullptr)),
        context_(wasmtime_store_context(store_.get())) {
    wasm_trap_t* trap = nullptr;
    require_success(
        wasmtime_instance_new(context_, variant.module_.get(), nullptr, 0, &instance_, &trap));
    trap_.reset(trap);
    if ((trap_ != nullptr) != variant.rewritten_.has_segment_out_of_bounds) {
      throw std::runtime_error("the browser variant is wrong about the bounds of its segments");
    }
    if (trap_ != nullptr) return;
    is_created_ = true;
    set(AddedGlobal::gas, variant.rewritten_.instantiation_gas - gas);
    set(AddedGlobal::memory_pages, CallLimits().memory_bytes / kPageBytes);
    if (find(kStartExport)) (void)call(kStartExport, {});
  }

  /// Returns the result, or nullopt if this call or an earlier one has trapped.
  std::optional<std::int32_t> call(std::string_view name, std::span<const std::int32_t> arguments) {
    if (trap_ != nullptr) return std::nullopt;
    const wasmtime_func_t function = find(name).value().of.func;
    std::vector<wasmtime_val_raw_t> values(arguments.size() + 1);
    for (std::size_t i = 0; i < arguments.size(); ++i) values[i].i32 = arguments[i];
    wasm_trap_t* trap = nullptr;
    require_success(
        wasmtime_func_call_unchecked(context_, &function, values.data(), values.size(), &trap));
    trap_.reset(trap);
    if (trap_ != nullptr) return std::nullopt;
    const FunctionTypePtr type(wasmtime_func_type(context_, &function));
    return wasm_functype_results(type.get())->size == 0 ? 0 : values[0].i32;
  }

  std::string_view memory() {
    const auto item = find(kMemoryExport);
    if (!item) return {};
    return {reinterpret_cast<const char*>(wasmtime_memory_data(context_, &item->of.memory)),
            wasmtime_memory_data_size(context_, &item->of.memory)};
  }

  /// Returns the status and the gas used.
  std::pair<RunStatus, std::uint64_t> ending() {
    if (!is_created_) return {RunStatus::trap, gas_};
    const std::uint64_t used = static_cast<std::uint64_t>(get(AddedGlobal::gas).i64) + gas_;
    const auto mark = static_cast<AddedTrap>(get(AddedGlobal::trap).i32);
    wasmtime_trap_code_t code = 0;
    const bool has_code = trap_ != nullptr && wasmtime_trap_code(trap_.get(), &code);
    if (mark == AddedTrap::growth_refused) return {RunStatus::node_error, 0};
    if (mark == AddedTrap::many_throws) return {RunStatus::handed_back, 0};
    if (mark == AddedTrap::failed_check && used >= gas_) return {RunStatus::out_of_gas, gas_};
    if (mark == AddedTrap::failed_check ||
        (has_code && code == WASMTIME_TRAP_CODE_STACK_OVERFLOW)) {
      return {RunStatus::stack_overflow, gas_};
    }
    if (has_code && mark == AddedTrap::none) return {RunStatus::trap, gas_};
    if (used > gas_) return {RunStatus::out_of_gas, gas_};
    return {trap_ == nullptr ? RunStatus::ok : RunStatus::trap, used};
  }

 private:
  std::optional<wasmtime_extern_t> find(std::string_view name) {
    wasmtime_extern_t item;
    if (wasmtime_instance_export_get(context_, &instance_, name.data(), name.size(), &item))
      return item;
    return std::nullopt;
  }

  wasmtime_global_t global(AddedGlobal which) {
    return find(kAddedGlobals[std::to_underlying(which)].name).value().of.global;
  }

  wasmtime_valunion_t get(AddedGlobal which) {
    const wasmtime_global_t item = global(which);
    wasmtime_val_t value;
    wasmtime_global_get(context_, &item, &value);
    return value.of;
  }

  void set(AddedGlobal which, std::uint64_t number) {
    const wasmtime_global_t item = global(which);
    const wasmtime_val_t value{.kind = WASMTIME_I64,
                               .of = {.i64 = static_cast<std::int64_t>(number)}};
    require_success(wasmtime_global_set(context_, &item, &value));
  }

  std::uint64_t gas_;
  StorePtr store_;
  wasmtime_context_t* context_;
  wasmtime_instance_t instance_{};
  TrapPtr trap_;
  bool is_created_ = false;
};

BrowserVariant::BrowserVariant(std::string_view binary)
    : rewritten_(rewrite_for_browsers(binary).value()) {
  wasmtime_module_t* module = nullptr;
  require_success(wasmtime_module_new(browser_like_engine(), as_bytes(rewritten_.binary),
                                      rewritten_.binary.size(), &module));
  module_.reset(module);
}

Observation BrowserVariant::run(std::span<const Step> steps, std::uint64_t gas) const {
  Observation seen;
  if (rewritten_.instantiation_gas > gas) {
    seen.outcome.status = RunStatus::out_of_gas;
    seen.outcome.gas_used = gas;
    return seen;
  }
  Instance instance(*this, gas);
  for (const Step& step : steps) {
    const auto result = instance.call(function_export(step.function), step.arguments);
    if (result) seen.results.push_back(*result);
  }
  std::tie(seen.outcome.status, seen.outcome.gas_used) = instance.ending();
  if (seen.outcome.status == RunStatus::ok)
    seen.memory = instance.memory().substr(0, std::size_t{1} << 20);
  return seen;
}

}  // namespace vcp::wasm
