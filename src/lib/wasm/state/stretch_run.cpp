// SPDX-License-Identifier: Apache-2.0
#include "stretch_run.hpp"

#include <fmt/format.h>

#include <utility>

#include "vcp/base/try.hpp"
#include "wasi/wasi.hpp"

namespace vcp::wasm {

StretchRun::StretchRun(Call& call, const Stretch& stretch, Machine& machine, StretchEngine& engine)
    : call_(call),
      stretch_(stretch),
      machine_(machine),
      engine_(engine),
      program_(call, stretch, machine, engine),
      log_(call.log) {}

void StretchRun::run() {
  if (!call_.stopped()) open_tree(call_);
  if (call_.stopped() || !machine_.instantiate()) return;
  if (stretch_.from) program_.restore(*stretch_.from);
  while (!call_.stopped() && machine_.run(next_pause())) {
    if (const Result<> taken = take_checkpoint(); !taken) {
      call_.stop(RunStatus::node_error,
                 "this machine cannot store the program's state: " + taken.error().message);
    }
    call_.check_time();
  }
  if (ends_at_checkpoint(call_.stop_status())) call_.log = std::move(log_);
}

void StretchRun::pause_at_once() {
  pauses_at_once_ = true;
  machine_.pause_soon();
}

std::uint64_t StretchRun::next_pause() const {
  if (pauses_at_once_) return 0;
  // This cannot overflow: either the count is below the interval, or both are at most 2^62.
  return next_multiple(call_.gas_used(), stretch_.interval_gas);
}

/// Hashes and stores the paused program, and stops the call if the stretch ends here. A hand-over
/// or the deadline does not interrupt this, because it would lose a whole interval.
Result<> StretchRun::take_checkpoint() {
  const MayContinue may_continue = [this]() -> Result<> {
    if (!engine_.is_cancelled()) return {};
    call_.check_time();
    return fail(Code::unavailable, "the call has been cancelled");
  };
  VCP_TRY_ASSIGN(const std::optional<LiveState> state, program_.capture(may_continue));
  if (!state) return {};
  if (!kept_) {
    VCP_TRY_ASSIGN(auto storage, Storage::create(stretch_.storage));
    kept_.emplace(std::move(storage));
  }
  if (stretch_.make_room) {
    if (const std::uint64_t bytes = kept_->disk_bytes(state->index); !stretch_.make_room(bytes)) {
      call_.stop(checkpoints_.empty() ? RunStatus::handed_back : RunStatus::paused,
                 fmt::format("this node has no room on its disk for a state of {} bytes", bytes));
      return {};
    }
  }
  VCP_TRY(kept_->replace(*state, may_continue));
  const Checkpoint checkpoint{.gas = state->index.gas, .hash = sha256(state->head)};
  checkpoints_.push_back(checkpoint);
  log_ = call_.log;
  clock_ns_ = call_.wasi.clock.elapsed_ns();
  if (stretch_.on_checkpoint) stretch_.on_checkpoint(checkpoint);
  if (checkpoint.gas >= stretch_.until_gas || pauses_at_once_) call_.stop(RunStatus::paused, {});
  return {};
}

bool StretchRun::ends_at_checkpoint(std::optional<RunStatus> status) const {
  return !checkpoints_.empty() && (status == RunStatus::paused || status == RunStatus::timeout);
}

Outcome StretchRun::conclude(Outcome outcome) {
  if (kept_ && ends_at_checkpoint(outcome.status)) {
    outcome.status = RunStatus::paused;
    outcome.detail = call_.timeout_hint();
    outcome.gas_used = checkpoints_.back().gas;
    outcome.clock_ns = clock_ns_;
    outcome.state = std::move(*kept_).into_file();
  } else if (outcome.status == RunStatus::paused) {
    outcome.status = RunStatus::cancelled;
    outcome.detail = "stopped before the first checkpoint";
  }
  outcome.checkpoints = std::move(checkpoints_);
  return outcome;
}

}  // namespace vcp::wasm
