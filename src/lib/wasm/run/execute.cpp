// SPDX-License-Identifier: Apache-2.0
#include "call/execute.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "compile/engine_state.hpp"
#include "host/shared_directory.hpp"
#include "pausable_run.hpp"
#include "run.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::wasm {
namespace {

class WasmtimeInstance final : public ProgramInstance {
 public:
  WasmtimeInstance(Run& run, wasmtime_instance_pre_t& instance_pre)
      : run_(run), instance_pre_(instance_pre) {}

  bool instantiate() override { return run_.instantiate(instance_pre_); }

  bool call(std::string_view name, std::span<ScalarBits> values) override {
    std::vector<wasmtime_val_raw_t> raw(values.size());
    std::ranges::transform(values, raw.begin(), [](ScalarBits bits) {
      return wasmtime_val_raw_t{.i64 = static_cast<std::int64_t>(bits)};
    });
    if (!run_.call(name, raw)) return false;
    std::ranges::transform(raw, values.begin(), [](const wasmtime_val_raw_t& value) {
      return static_cast<ScalarBits>(value.i64);
    });
    return true;
  }

 private:
  Run& run_;
  wasmtime_instance_pre_t& instance_pre_;
};

Outcome run_to_end(const Program& program, const Invocation& invocation) {
  Run run(program, invocation);
  WasmtimeCall& call = run.state();
  const MemoryUse::Scope scope(call.memory);
  call.check_time();
  if (!call.stopped()) open_shared_directories(call);
  if (program.pausable) return run_pausable(run, program);
  WasmtimeInstance instance(run, *program.instance_pre);
  execute_call(call, program.info, instance);
  return run.finish();
}

}  // namespace

Outcome Engine::execute(const CompiledModule& module, const Invocation& invocation) const {
  const CompiledModule::State& compiled = *module.state_;
  if (auto refused = check_preconditions(compiled.info, invocation)) return std::move(*refused);
  if (invocation.stretch && !compiled.pausable) {
    Outcome outcome;
    outcome.status = RunStatus::node_error;
    outcome.detail = "checkpoints need the pausable variant of the module";
    return outcome;
  }
  const auto start = WasmtimeCall::Clock::now();
  Outcome outcome = run_to_end(compiled, invocation);
  outcome.execution_time =
      std::chrono::duration_cast<std::chrono::microseconds>(WasmtimeCall::Clock::now() - start);
  return outcome;
}

}  // namespace vcp::wasm
