// SPDX-License-Identifier: Apache-2.0
#include "saved_run.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <iostream>
#include <mutex>
#include <thread>
#include <utility>

#include "base/files/cache_directory.hpp"
#include "base/signal_callback.hpp"
#include "saved_state.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

using RunClock = std::chrono::steady_clock;

constexpr std::chrono::minutes kLocalStretch{10};

/// The time after the limit in which a program can still reach a point at which it can be saved.
constexpr std::chrono::seconds kTimeToPause{10};

Digest hash_of_contents(std::span<const wasm::InputFile> files) {
  Sha256 all;
  for (const wasm::InputFile& file : files) all.update(file.bytes);
  return all.finish();
}

/// Returns the start of the names of a program's states in the default folder.
std::string state_name_prefix(const SavedRun& run) {
  return std::string(run.module_hash.hex().substr(0, 12)) + '-';
}

Result<fs::path> saved_state_path(const SavedRun& run) {
  if (!run.file.empty()) return fs::absolute(run.file);
  VCP_TRY_ASSIGN(const fs::path base, state_directory());
  VCP_TRY(make_directory(base / "runs"));
  const Digest name =
      sha256(run.module_hash.to_string() + wasm::inputs_hash(run.invocation).to_string());
  return base / "runs" / (state_name_prefix(run) + name.hex().substr(0, 32) + ".state");
}

/// Names one saved run of the same program, since a changed flag may be a slip.
void mention_other_run(const SavedRun& run, const fs::path& folder) {
  const std::string prefix = state_name_prefix(run);
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (!name.starts_with(prefix) || !name.ends_with(".state")) continue;
    std::cerr << "vcp: starting afresh; a run of this program with other arguments, inputs, memory "
                 "or scratch space is saved in "
              << entry->path().string() << '\n';
    return;
  }
}

/// Runs the invocation, prints its log, and asks it to pause at `due` or when a signal has arrived.
wasm::Outcome execute_until(SavedRun& run, wasm::Stretch& stretch, RunClock::time_point due,
                            const SignalHold& hold) {
  std::stop_source hand_over;
  stretch.hand_over = hand_over.get_token();
  // A signal handler may not request a stop, so a thread watches for its mark.
  const std::jthread watcher([&](const std::stop_token& done) {
    std::mutex mutex;
    std::condition_variable_any never;
    std::unique_lock lock(mutex);
    while (!done.stop_requested() && !hold.signal_received() && RunClock::now() < due) {
      never.wait_for(lock, done, std::chrono::milliseconds(50), [] { return false; });
    }
    if (!done.stop_requested()) hand_over.request_stop();
  });
  std::size_t printed = 0;
  run.invocation.on_log = [&printed](std::string_view text) {
    std::cerr << text << std::flush;
    printed += text.size();
  };
  wasm::Outcome outcome = run.engine.execute(run.module, run.invocation);
  run.invocation.on_log = nullptr;
  print_run_log(outcome, printed);
  return outcome;
}

/// Runs one stretch after another, and saves each. Returns `paused` only after a signal.
Result<wasm::Outcome> run_stretches(SavedRun& run, wasm::Stretch& stretch, const SavedState& saved,
                                    const SignalHold& hold) {
  const std::chrono::milliseconds time_limit = run.invocation.limits.time;
  const RunClock::time_point deadline = RunClock::now() + time_limit;
  bool needs_clock = false;
  while (true) {
    VCP_TRY_ASSIGN(stretch.from, saved.load());
    const RunClock::time_point now = RunClock::now();
    run.invocation.limits.time =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - now) + kTimeToPause;
    const RunClock::time_point due =
        run.stretch_gas ? deadline : std::min(deadline, now + kLocalStretch);
    wasm::Outcome outcome = execute_until(run, stretch, due, hold);
    // The sandbox blames the machine, because a node is only ever given the right state.
    if (has_cause(outcome.status, outcome.detail, FailureCause::unusable_state)) {
      return fail(Code::invalid,
                  saved.path().string() + ": " + outcome.detail + "; remove it to start over");
    }
    if (outcome.state) {
      VCP_TRY(saved.save({.file = *outcome.state, .hash = outcome.checkpoints.back().hash}));
    }
    needs_clock |= has_cause(RunStatus::timeout, outcome.detail, FailureCause::no_running_clock);
    const bool is_paused = outcome.status == RunStatus::paused;
    if (outcome.status == RunStatus::timeout ||
        (is_paused && !hold.signal_received() && RunClock::now() >= deadline)) {
      outcome.status = RunStatus::timeout;
      outcome.detail = "not finished after " + std::to_string(time_limit.count()) + " ms";
      if (needs_clock) outcome.detail.append("; ").append(kNoRunningClockDetail);
      return outcome;
    }
    if (!is_paused || hold.signal_received()) return outcome;
  }
}

/// Returns whether a higher limit or a mended machine could take the program any further.
bool may_continue_after(RunStatus status) {
  return !is_deterministic(status) || status == RunStatus::out_of_gas ||
         status == RunStatus::output_too_large;
}

std::string_view why_state_is_useless(const wasm::Outcome& failed) {
  if (failed.status == RunStatus::out_of_memory ||
      has_cause(failed.status, failed.detail, FailureCause::memory_limit)) {
    return "a run with more memory must start over";
  }
  if (has_cause(failed.status, failed.detail, FailureCause::scratch_limit)) {
    return "a run with more scratch space must start over";
  }
  return "the program would fail from there in the same way";
}

}  // namespace

void print_run_log(const wasm::Outcome& outcome, std::size_t printed) {
  const KeptLog log{
      .text = outcome.log, .cut_at = outcome.log_cut_at, .omitted = outcome.log_omitted};
  const std::size_t start_bytes = log.omitted > 0 ? log.cut_at : log.text.size();
  std::cerr << with_cut_shown(log).substr(std::min(printed, start_bytes)) << std::flush;
}

Result<Exit> run_saved(SavedRun run,
                       const std::function<Result<Exit>(const wasm::Outcome&)>& deliver) {
  // Nobody compares this run with another, so every checkpoint ends a stretch.
  wasm::Stretch& stretch = run.invocation.stretch.emplace();
  stretch.module = run.module_hash;
  stretch.file_contents = hash_of_contents(run.invocation.files);
  stretch.interval_gas = run.stretch_gas.value_or(UINT64_MAX);
  stretch.until_gas = 0;
  stretch.pauses_at_once = true;
  VCP_TRY_ASSIGN(const fs::path path, saved_state_path(run));
  stretch.storage = path.parent_path();
  VCP_TRY_ASSIGN(SavedState saved, SavedState::take(path));
  VCP_TRY_ASSIGN(stretch.from, saved.load());
  if (stretch.from) {
    std::cerr << "vcp: continuing from " << path.string() << '\n';
  } else if (run.file.empty()) {
    mention_other_run(run, path.parent_path());
  }

  std::optional<SignalHold> hold(std::in_place, "vcp: saving; interrupt again to stop at once\n");
  const Result<wasm::Outcome> outcome = run_stretches(run, stretch, saved, *hold);
  if (hold->signal_received()) {
    if (outcome && outcome->status == RunStatus::paused) {
      std::cerr << "vcp: saved in " << path.string() << "; the same command continues from there\n";
    } else {
      std::cerr << "vcp: not saved: "
                << (outcome ? "the run ended as " + std::string(to_string(outcome->status))
                            : outcome.error().message)
                << '\n';
    }
    saved.release();
  }
  hold.reset();  // A signal ends the process here.
  VCP_TRY(outcome);
  VCP_TRY_ASSIGN(const Exit exit, deliver(*outcome));
  if (!may_continue_after(outcome->status)) {
    const bool loses_work = exit != Exit::success && saved.exists();
    VCP_TRY(remove_path(path));
    if (loses_work)
      std::cerr << "vcp: the saved state is deleted, because " << why_state_is_useless(*outcome)
                << '\n';
  } else if (saved.exists()) {
    std::cerr << "vcp: the state stays in " << path.string() << "; remove it to start afresh\n";
  }
  return exit;
}

}  // namespace vcp::cli
