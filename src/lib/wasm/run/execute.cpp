// SPDX-License-Identifier: Apache-2.0
#include "call/execute.hpp"

#include <algorithm>
#include <new>
#include <stop_token>
#include <utility>
#include <vector>

#include "compile/engine_state.hpp"
#include "host/shared_directory.hpp"
#include "machine/machine.hpp"
#include "run.hpp"
#include "state/stretch_run.hpp"
#include "vcp/wasm/engine.hpp"
#include "wasi/wasi.hpp"
#include "wasmtime_machine.hpp"

namespace vcp::wasm {
namespace {

class WasmtimeStretch final : public StretchEngine {
 public:
  explicit WasmtimeStretch(WasmtimeCall& call) : call_(call) {}

  [[nodiscard]] std::uint64_t memory_bytes() const override { return call_.memory.size; }
  [[nodiscard]] bool was_memory_refused() const override { return call_.memory.over_limit; }
  void note_refused_memory() override { call_.memory.over_limit = true; }
  [[nodiscard]] bool is_cancelled() const override {
    return call_.invocation.stop.stop_requested();
  }

 private:
  WasmtimeCall& call_;
};

Outcome run_stretch(Run& run, const Stretch& stretch, Machine& machine) {
  WasmtimeCall& call = run.state();
  WasmtimeStretch engine(call);
  StretchRun stretch_run(call, stretch, machine, engine);
  const std::stop_callback on_hand_over(stretch.hand_over, [&] {
    if (stretch.pauses_at_once) return stretch_run.pause_at_once();
    call.memory.counters->interrupt();
  });
  try {
    stretch_run.run();
  } catch (const std::bad_alloc&) {
    call.memory.host_failed = true;
  }
  return stretch_run.conclude(run.finish());
}

/// Runs the pausable variant of a command, for one stretch or else to its end. Requires an active
/// MemoryUse::Scope.
Outcome run_pausable(Run& run, const Program& program) {
  WasmtimeCall& call = run.state();
  WasmtimeMachine engine(run, program);
  Machine machine(call, program.pausable->plan(), engine);
  if (const auto& stretch = call.invocation.stretch) return run_stretch(run, *stretch, machine);
  if (!call.stopped()) open_tree(call);
  for (bool has_more = !call.stopped() && machine.instantiate(); has_more;) {
    has_more = machine.run(UINT64_MAX);
  }
  return run.finish();
}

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
