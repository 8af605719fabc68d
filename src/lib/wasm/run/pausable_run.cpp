// SPDX-License-Identifier: Apache-2.0
#include "pausable_run.hpp"

#include <new>
#include <stop_token>

#include "machine/machine.hpp"
#include "state/stretch_run.hpp"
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

}  // namespace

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

}  // namespace vcp::wasm
