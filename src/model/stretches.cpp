// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/stretches.hpp"

#include <algorithm>

#include "vcp/model/task.hpp"

namespace vcp::model {
namespace {

/// A node that is slower than its stretch was sized for pauses after this time.
constexpr std::uint64_t kStretchTimeLimitMs = 15ULL * 60 * 1'000;

/// The speed that is assumed of a slow node until the task's own is known.
constexpr std::uint64_t kSlowGasPerMs = 1'000'000;

/// A lease has the time for this many intervals at least.
constexpr std::uint64_t kIntervalsPerTimeLimit = 2;

/// A replica's own word on its speed raises the limit of its next lease by at most this factor.
constexpr std::uint64_t kMaxTimeLimitGrowth = 4;

constexpr std::ptrdiff_t kMaxTimeLimitDoublings = 8;

/// A lease that ends before its first checkpoint has achieved nothing, so each timeout doubles the
/// limit.
std::uint32_t stretch_time_limit_sec(const Task& task) {
  const Stretches& stretches = *task.stretches;
  const std::uint64_t usual =
      std::max(kStretchTimeLimitMs,
               kIntervalsPerTimeLimit * (task.spec->checkpoint_interval() / kSlowGasPerMs));
  const std::uint64_t measured = std::clamp(kIntervalsPerTimeLimit * stretches.interval_ms, usual,
                                            kMaxTimeLimitGrowth * usual);
  const std::ptrdiff_t timeouts =
      std::ranges::count(task.failures, RunStatus::timeout, &Attempt::outcome);
  const std::uint64_t whole = task.spec->requirements.max_execution_time_sec * 1'000ULL;
  std::uint64_t left = whole - std::min(whole, stretches.verified.time_used_ms);
  // That is the time of the fastest replica. A slow one must still reach its next checkpoint.
  if (!stretches.slow_nodes.empty())
    left = std::max(left, kIntervalsPerTimeLimit * stretches.interval_ms);
  const std::uint64_t limit =
      std::min(measured << std::min(timeouts, kMaxTimeLimitDoublings), left);
  return static_cast<std::uint32_t>(std::max<std::uint64_t>((limit + 999) / 1'000, 1));
}

const SavedState* address_of(const std::optional<SavedState>& state) {
  return state ? &*state : nullptr;
}

}  // namespace

StretchToRun leased_stretch(const Task& task) {
  const Stretches& stretches = *task.stretches;
  const bool supplies = stretches.rerun && stretches.rerun->needs_state();
  return {.from = address_of(stretches.verified.state),
          .until_gas = supplies ? stretches.rerun->skipped.back().gas : stretches.until_gas,
          .time_limit_sec = stretch_time_limit_sec(task),
          .first_task = stretches.first_task};
}

StretchToRun stretch_to_rerun(const Task& task) {
  const StretchRerun& rerun = task.stretches->rerun.value();
  return {.from = address_of(rerun.from ? rerun.from : task.stretches->verified.state),
          .until_gas = rerun.until_gas,
          .time_limit_sec = stretch_time_limit_sec(task),
          .first_task = task.stretches->first_task};
}

std::optional<Digest> verified_state_file(const Task& task) {
  if (!task.stretches || !task.stretches->verified.state) return std::nullopt;
  const Payload& file = task.stretches->verified.state->file;
  return file.content ? std::optional(*file.content) : std::nullopt;
}

std::vector<const Payload*> kept_states(const Task& task) {
  std::vector<const Payload*> files;
  if (!task.stretches) return files;
  const auto add = [&files](const std::optional<SavedState>& state) {
    if (state && state->file.content) files.push_back(&state->file);
  };
  add(task.stretches->verified.state);
  if (task.stretches->rollback_point) add(task.stretches->rollback_point->state);
  if (task.stretches->rerun) add(task.stretches->rerun->from);
  return files;
}

}  // namespace vcp::model
