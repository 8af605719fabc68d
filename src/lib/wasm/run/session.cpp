// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "compile/engine_state.hpp"
#include "run.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kMaxParameters = 16;

/// Returns true if a session can call a function of this type: i32 only, with at most one result.
bool is_plain(const FunctionType& type) {
  const auto i32_only = [](const std::vector<ValueType>& types) {
    return std::ranges::all_of(types, [](ValueType t) { return t == ValueType::i32; });
  };
  return type.params.size() <= kMaxParameters && type.results.size() <= 1 &&
         i32_only(type.params) && i32_only(type.results);
}

FunctionTypePtr make_type(const FunctionType& type) {
  std::array<wasm_valtype_t*, kMaxParameters> params{};
  for (std::size_t i = 0; i < type.params.size(); ++i) params[i] = wasm_valtype_new(WASM_I32);
  wasm_valtype_vec_t params_vector;
  wasm_valtype_vec_t no_results;
  wasm_valtype_vec_new(&params_vector, type.params.size(), params.data());
  wasm_valtype_vec_new_empty(&no_results);
  return FunctionTypePtr(wasm_functype_new(&params_vector, &no_results));
}

/// A host function, and a flag that is set once its session can accept calls. The flag is needed
/// because a module can call its host during instantiation.
struct Binding {
  HostFunction function;
  const bool* ready;
};

wasm_trap_t* run_host_function(void* environment, wasmtime_caller_t* caller,
                               wasmtime_val_raw_t* values, std::size_t /*size*/) noexcept {
  return enter_host(caller, [environment, values](Call& call) {
    const auto& [function, ready] = *static_cast<const Binding*>(environment);
    if (!*ready) call.stop(RunStatus::trap, "the module called its host during instantiation");
    std::array<std::int32_t, kMaxParameters> arguments{};
    const std::size_t count = function.import.type.params.size();
    for (std::size_t i = 0; i < count; ++i) arguments[i] = values[i].i32;
    if (*ready) function.run(std::span(arguments).first(count));
  });
}

}  // namespace

struct Session::State {
  State(const CompiledModule::State& compiled, const CallLimits& limits, std::stop_token stop,
        std::vector<HostFunction> host_functions)
      : runtime(compiled.runtime),
        info(compiled.info),
        invocation{.limits = limits, .stop = std::move(stop)},
        linker(wasmtime_linker_new(runtime->engine.get())),
        run(compiled, invocation) {
    for (HostFunction& function : host_functions) {
      bindings.push_back({.function = std::move(function), .ready = &ready});
    }
    if (info.memory_min_bytes > limits.memory_bytes) {
      run.state().stop(RunStatus::out_of_memory,
                       fmt::format("the module's initial memory is {} bytes; the limit is {}",
                                   info.memory_min_bytes, limits.memory_bytes));
    } else {
      define();
      instantiate(*compiled.module);
    }
  }

  void define() {
    for (Binding& binding : bindings) {
      const Import& import = binding.function.import;
      const FunctionTypePtr type = make_type(import.type);
      const ErrorPtr error(wasmtime_linker_define_func_unchecked(
          linker.get(), import.module.data(), import.module.size(), import.name.data(),
          import.name.size(), type.get(), run_host_function, &binding, nullptr));
      if (error != nullptr) run.state().stop(RunStatus::node_error, message(*error));
    }
  }

  void instantiate(const wasmtime_module_t& module) {
    wasmtime_instance_pre_t* made = nullptr;
    const ErrorPtr error(wasmtime_linker_instantiate_pre(linker.get(), &module, &made));
    if (error != nullptr) return run.state().stop(RunStatus::module_invalid, message(*error));
    const InstancePrePtr instance_pre(made);
    const MemoryUse::Scope scope(run.state().memory);
    run.state().check_time();
    ready = !run.state().stopped() && run.instantiate(*instance_pre);
  }

  /// Returns a range of the module's memory and charges gas for it. If it is out of bounds or the
  /// gas runs out, ends the session and returns null.
  std::uint8_t* memory_at(std::uint32_t pointer, std::size_t size) {
    WasmtimeCall& call = run.state();
    if (call.stopped()) return nullptr;
    std::uint8_t* memory = call.memory_at(pointer, size);
    if (memory == nullptr)
      call.stop(RunStatus::trap, "the module gave a pointer that is out of bounds");
    return memory != nullptr && call.charge(size) ? memory : nullptr;
  }

  std::shared_ptr<Runtime> runtime;
  const ModuleInfo& info;
  std::vector<Binding> bindings;
  bool ready = false;
  Invocation invocation;
  LinkerPtr linker;
  Run run;
};

Session::Session(const CompiledModule& module, const CallLimits& limits, std::stop_token stop,
                 std::vector<HostFunction> functions)
    : state_(
          std::make_unique<State>(*module.state_, limits, std::move(stop), std::move(functions))) {}
Session::~Session() = default;

std::optional<std::int32_t> Session::call(std::string_view function,
                                          std::initializer_list<std::int32_t> arguments) {
  Run& run = state_->run;
  if (run.state().stopped()) return std::nullopt;
  const FunctionType* type = state_->info.function(function);
  if (type == nullptr || !is_plain(*type) || type->params.size() != arguments.size()) {
    run.state().stop(RunStatus::module_invalid,
                     fmt::format("the module exports no function {} with {} i32 parameters",
                                 function, arguments.size()));
    return std::nullopt;
  }
  std::array<wasmtime_val_raw_t, kMaxParameters> values{};
  std::ranges::transform(arguments, values.begin(),
                         [](std::int32_t value) { return wasmtime_val_raw_t{.i32 = value}; });
  if (!run.call(function, values)) return std::nullopt;
  return type->results.empty() ? 0 : values[0].i32;
}

bool Session::write(std::uint32_t pointer, std::string_view bytes) {
  std::uint8_t* memory = state_->memory_at(pointer, bytes.size());
  if (memory == nullptr) return false;
  std::ranges::copy(bytes, memory);
  return true;
}

bool Session::read(std::uint32_t pointer, std::span<char> bytes) {
  const std::uint8_t* memory = state_->memory_at(pointer, bytes.size());
  if (memory == nullptr) return false;
  std::copy_n(memory, bytes.size(), bytes.begin());
  return true;
}

void Session::stop(std::string reason) {
  state_->run.state().stop(RunStatus::trap, std::move(reason));
}

Outcome Session::finish() { return state_->run.finish(); }

}  // namespace vcp::wasm
