// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "vcp/scheduler/reports.hpp"

namespace vcp::sim {

/// The ways in which a run of a stretch can be false.
enum class Lie : std::uint8_t {
  none,
  forged_state,    ///< It changes the state, and continues faithfully from there.
  false_hash,      ///< One checkpoint is false, and those after it are true.
  poisoned_state,  ///< Its states are well-formed from here on, but nobody can resume them.
  early_result,
  early_failure,
};

/// How a node runs one stretch.
struct Conduct {
  Lie lie = Lie::none;
  std::uint64_t in_interval = 1;                ///< Counted from the beginning of the stretch.
  std::string salt = {};                        ///< Liars with the same salt agree.
  std::uint64_t most_checkpoints = UINT64_MAX;  ///< It hands over after this many.
};

/// Returns the bytes that stand for the file of a state.
inline std::string state_file(const Checkpoint& state) {
  return "state " + std::to_string(state.gas) + " " + state.hash.hex();
}

/// Returns a checkpoint that stands for the way in which a program ended.
inline Checkpoint mark_of_ending(RunStatus outcome, const model::TaskResult& result) {
  return {.gas = result.gas_used,
          .hash = sha256(std::string(to_string(outcome)) + result.output_sha256.hex())};
}

/// A program with checkpoints, each of whose states follows from the one before.
struct LongProgram {
  Checkpoint start;
  std::uint64_t interval = 0;  ///< In gas.
  std::uint64_t length = 0;    ///< It ends after this many multiples of `interval`.
  bool traps = false;          ///< It does so in the end.
  bool logs = false;           ///< It writes a line in each interval.

  /// Returns the true checkpoint after `state`, or the mark of the true ending.
  [[nodiscard]] Checkpoint after(const Checkpoint& state) const {
    if (!has_ended(state)) return next(state);
    scheduler::Report report;
    end_at(state, traps, report);
    return mark_of_ending(report.outcome, report.result);
  }

  /// Runs from `from`, or from the start if that is null. The report names no task and no node.
  [[nodiscard]] scheduler::Report run(const model::SavedState* from, std::uint64_t until_gas,
                                      const Conduct& conduct = {}) const {
    scheduler::Report report;
    report.result.output_sha256 = sha256("");
    Checkpoint state = from != nullptr ? from->checkpoint : start;
    if (state.hash == kPoison) {
      report.outcome = RunStatus::node_error;
      return report;
    }
    model::StretchClaim claim;
    for (std::uint64_t number = 1; report.outcome != RunStatus::paused; ++number) {
      const Lie lie = number == conduct.in_interval ? conduct.lie : Lie::none;
      if (logs) report.result.log += std::to_string(state.gas / interval) + '\n';
      if (lie == Lie::forged_state) state.hash = sha256(conduct.salt + state.hash.hex());
      if (has_ended(state) || lie == Lie::early_result || lie == Lie::early_failure) {
        end_at(state, lie == Lie::early_failure || (traps && lie != Lie::early_result), report);
        break;
      }
      state = next(state);
      Checkpoint& claimed = claim.checkpoints.emplace_back(state);
      if (lie == Lie::false_hash) claimed.hash = sha256(conduct.salt);
      if (conduct.lie == Lie::poisoned_state && number >= conduct.in_interval)
        claimed.hash = kPoison;
      if (state.gas >= until_gas || number >= conduct.most_checkpoints) pause(claim, report);
    }
    report.result.claim = std::move(claim);
    return report;
  }

  /// Ends a run at the last checkpoint of its claim.
  static void pause(model::StretchClaim& claim, scheduler::Report& report) {
    const std::string file = state_file(claim.checkpoints.back());
    claim.state = {.bytes = {}, .content = sha256(file), .size = file.size()};
    report.outcome = RunStatus::paused;
    report.result.gas_used = claim.checkpoints.back().gas;
  }

 private:
  static constexpr Digest kPoison = {};

  [[nodiscard]] bool has_ended(const Checkpoint& state) const {
    return state.gas / interval >= length;
  }

  /// Now and then a long operation passes two multiples of the interval.
  [[nodiscard]] Checkpoint next(const Checkpoint& state) const {
    const std::uint64_t passed = state.gas / interval;
    const std::uint64_t reached = passed + (passed % 50 == 7 ? 2 : 1);
    return {.gas = (reached * interval) + 3, .hash = sha256(state.hash.view())};
  }

  static void end_at(const Checkpoint& state, bool fails, scheduler::Report& report) {
    model::TaskResult& result = report.result;
    report.outcome = fails ? RunStatus::trap : RunStatus::ok;
    result.output.bytes = fails ? "" : state.hash.hex();
    result.output.size = result.output.bytes.size();
    result.output_sha256 = sha256(result.output.bytes);
    result.gas_used = state.gas + 5;
  }
};

}  // namespace vcp::sim
