// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/session.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/run.hpp"
#include "vcp/node/execute.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// Which part of a task with checkpoints to rerun.
struct IntervalArguments {
  std::optional<std::uint64_t> interval = {};  ///< if unset, all of them
  std::string state = {};
  std::string save_state = {};
};

/// The outcome of rerunning one task.
struct Rerun {
  bool is_same = false;
  std::string verdict = {};    ///< one line: the matching result, or the first difference
  std::uint64_t clock_ns = 0;  ///< a segment's final clock value
  std::vector<ListedFile> given = {};
  std::vector<ListedFile> written = {};
  ByteSource written_bytes = {};       ///< the contents of `written`, one after another
  std::optional<Error> obstacle = {};  ///< set if this machine may be the cause of a difference
};

/// Runs the task of a verified receipt locally and compares the results. `files` are the values of
/// `--file`, and `directory` is a private temporary directory. Fails with `conflict` if a segment's
/// initial state is unavailable.
[[nodiscard]] Result<Rerun> rerun_task(Session& session, const json::Value& receipt,
                                       const std::vector<std::string>& files,
                                       const IntervalArguments& intervals,
                                       const std::string& directory,
                                       const wasm::CompilerProgram& program);

// The steps of `rerun_task` follow, for callers that have the task's content.

/// Receives a remark on what a replay does not compare. The text is not safe to print.
using ReplayNote = std::function<void(const std::string&)>;

/// The fields of a receipt that are needed to rerun its task.
struct Replay {
  node::Lease lease;
  model::RecordedRun recorded;
  bool compares_gas = true;
  /// Release 0.1.0 passed variables in the order of the submission, and did not record that order.
  bool lacks_order_of_variables = false;
  std::string engine;
  /// The rank and gas of each accepted result.
  std::set<std::pair<std::uint64_t, std::uint64_t>> answered_gas;
  ReplayNote note;

  [[nodiscard]] wasm::Variant variant() const {
    return lease.limits.checkpoint_interval ? wasm::Variant::pausable : wasm::Variant::ordinary;
  }
};

/// Reads a receipt. Fails with the reason if its task cannot be run again.
[[nodiscard]] Result<Replay> read_replay(json::Value receipt, ReplayNote note);

/// Gives up the comparisons that are impossible if the task ran under other rules, and says so.
void allow_for_rules(Replay& replay, const wasm::Engine& engine);

/// Opens a cache in the folder `temporary`, so that a replay leaves nothing behind. For a module
/// that takes minutes to compile, it prefers the user's own cache.
[[nodiscard]] Result<wasm::ModuleCache> open_replay_cache(wasm::Engine& engine,
                                                          const wasm::CompilerProgram& program,
                                                          std::uint64_t module_bytes,
                                                          const std::string& temporary);

/// Reruns a task without checkpoints, in several orders of its variables if need be. `job` refers
/// to the lease of `replay`.
[[nodiscard]] Result<Rerun> rerun_ranks(Replay& replay, const node::Execute& execute,
                                        const node::Job& job);

/// Compares the end of a program with checkpoints with its receipt.
[[nodiscard]] Result<Rerun> compare_ending(const Replay& replay, const node::Report& report);

/// Returns an error about `subject` if the run ended because of this machine.
[[nodiscard]] std::optional<Error> find_obstacle(const std::string& subject,
                                                 const node::Report& report);

inline constexpr const char* kOtherState =
    "state: the next segment was not given the files that this one left";

/// Returns the files that the next segment must receive: this segment's files, with the new state.
[[nodiscard]] std::vector<ListedFile> next_segment_files(const Rerun& rerun);

/// Returns "" if the next segment started where this one ended, and otherwise the difference.
[[nodiscard]] std::string find_handover_flaw(const Rerun& rerun, const json::Value& next);

}  // namespace vcp::cli
