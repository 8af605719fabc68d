// SPDX-License-Identifier: Apache-2.0
#include "browser_stretch.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "browser_machine.hpp"
#include "machine/machine.hpp"
#include "state/stretch_run.hpp"
#include "vcp/base/big_endian.hpp"

namespace vcp::wasm {
namespace {

class BrowserStretch final : public StretchEngine {
 public:
  explicit BrowserStretch(const BrowserCall& call) : call_(call) {}

  [[nodiscard]] std::uint64_t memory_bytes() const override { return call_.memory_bytes(); }
  [[nodiscard]] bool was_memory_refused() const override {
    return worker::get_global(AddedGlobal::over_limit) != 0;
  }
  void note_refused_memory() override { worker::set_global(AddedGlobal::over_limit, 1); }
  [[nodiscard]] bool is_cancelled() const override { return false; }  // The page ends the worker.

 private:
  const BrowserCall& call_;
};

/// Foresees the time limit, at which the page ends the worker and the newest state with it.
class IntervalTimer {
 public:
  /// Notes the end of an interval. Returns whether the next may take twice as long as any so far.
  bool has_time_for_another() {
    const double used = worker::time_used();
    longest_ = std::max(longest_, used - std::exchange(used_, used));
    return used + 2 * longest_ < 1;
  }

 private:
  double used_ = 0;  // Both are shares of the limit.
  double longest_ = 0;
};

void report_checkpoint(const Checkpoint& checkpoint) {
  std::string bytes;
  append_u64(bytes, checkpoint.gas);
  worker::report("checkpoint", bytes.append(checkpoint.hash.view()));
}

void leave_with_worker(const ByteSource& state) {
  const auto size = static_cast<std::size_t>(state.size);
  worker::replace_state(size);
  std::string part(kLeafBytes, '\0');
  for (std::size_t offset = 0; offset < size;) {
    const std::size_t count = state.read(offset, part).value();
    worker::write_state(offset, part.data(), count);
    offset += count;
  }
}

}  // namespace

ByteSource state_in_worker(std::size_t size) {
  return {.size = size,
          .read = [size](std::uint64_t offset, std::span<char> out) -> Result<std::size_t> {
            if (offset >= size) return 0;
            const auto start = static_cast<std::size_t>(offset);
            const std::size_t count = std::min(out.size(), size - start);
            worker::read_state(start, out.data(), count);
            return count;
          }};
}

Outcome run_in_browser(BrowserCall& call, Stretch stretch, std::string_view binary) {
  stretch.module = sha256(binary);
  IntervalTimer timer;
  stretch.on_checkpoint = [&call, &timer](const Checkpoint& passed) {
    report_checkpoint(passed);
    worker::set_global(AddedGlobal::throws, 0);  // No exception is alive at a checkpoint.
    if (!timer.has_time_for_another()) call.stop(RunStatus::paused, {});
  };
  const DecodedModule module = decode(binary, any_shape()).value();
  const PausePlan plan(module);
  BrowserMachine instance(call, plan);
  Machine machine(call, plan, instance);
  BrowserStretch engine(call);
  StretchRun run(call, stretch, machine, engine);
  run.run();
  Outcome outcome = run.conclude(call.finish());
  // A browser that refuses memory can make a good state look bad, so a native node must judge it.
  if (outcome.status == RunStatus::node_error) outcome.status = RunStatus::handed_back;
  if (outcome.state) leave_with_worker(*outcome.state);
  return outcome;
}

}  // namespace vcp::wasm
