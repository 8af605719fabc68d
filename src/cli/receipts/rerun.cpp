// SPDX-License-Identifier: Apache-2.0
#include "rerun.hpp"

#include <chrono>
#include <filesystem>
#include <iostream>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>

#include "base/files/cache_directory.hpp"
#include "base/files/files.hpp"
#include "base/json/exact.hpp"
#include "files.hpp"
#include "intervals.hpp"
#include "tasks/local/compilation.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/model/rules.hpp"
#include "vcp/model/run.hpp"
#include "vcp/model/task_spec.hpp"
#include "vcp/node/wasm_execute.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

/// The fields of a receipt that are needed to rerun its task.
struct Replay {
  node::Lease lease;
  model::RecordedRun recorded;
  bool compares_gas = true;
  std::string engine;
  /// The rank and gas of each accepted result.
  std::set<std::pair<std::uint64_t, std::uint64_t>> answered_gas;
};

/// The combined result of all ranks.
struct Replayed {
  node::Report report;
  bool has_answered_gas = true;  ///< whether each rank's gas matches an accepted result
};

Result<Replay> read_replay(json::Value receipt) {
  const std::string type = text_at(receipt, "task_type");
  if (type == "zk_proof") {
    return fail(Code::invalid, "a proof cannot be run again: verify the one named by proof_id");
  }
  if (receipt.find("commitment")) {
    return fail(Code::invalid,
                "the task's arguments are private: verify the proof named by proof_id");
  }
  if (type == "federated_learning") {
    return fail(Code::invalid,
                "a training task cannot be run again: its data belongs to the nodes");
  }
  auto recorded = model::read_run(receipt);
  if (!recorded) {
    return fail(Code::malformed, "the receipt lacks the information needed to rerun its task: " +
                                     recorded.error().message);
  }
  Replay replay;
  replay.recorded = std::move(*recorded);
  static_cast<model::RunParameters&>(replay.lease) = replay.recorded.inputs;
  // A reused result got its random numbers from the task that actually ran.
  replay.lease.task_id = text_at(receipt, receipt.find("reused") ? "reused.task_id" : "task_id");
  if (receipt.find("resumed")) replay.lease.task_id = text_at(receipt, "resumed.task_id");
  replay.lease.max_execution_time = replay.lease.limits.checkpoint_interval
                                        ? std::chrono::seconds(model::kMaxRunSeconds)
                                        : std::chrono::seconds(std::chrono::hours(1));
  if (const auto answers = receipt.find("answers")) {
    for (const auto& [name, answer] : *answers) {
      if (text_at(answer, "judgement") != "accepted") continue;
      replay.answered_gas.emplace(integer_at(answer, "rank"), integer_at(answer, "gas_used"));
    }
  }
  replay.engine = text_at(receipt, "engine");
  return replay;
}

/// Gives up the comparisons that are impossible if the task ran under other rules, and says so.
Result<> allow_for_rules(Replay& replay, const wasm::Engine& engine,
                         const IntervalArguments& intervals) {
  const model::Rules rules = model::rules_of(replay.engine);
  if (same_rules(rules, model::kCurrentRules)) return {};
  std::cerr << "vcp: it ran on " << terminal::strip_controls(replay.engine) << ", this is "
            << engine.name() << ": the rules differ, so gas is not compared"
            << (rules.has_other_nans ? ", and NaNs may have other bits\n" : "\n");
  replay.compares_gas = false;
  if (intervals.interval) {
    return fail(Code::invalid, "--interval: checkpoints can be compared only under the same rules");
  }
  if (replay.lease.limits.checkpoint_interval) {
    std::cerr << "vcp: checkpoints depend on gas, so only the result is compared\n";
    replay.lease.limits.checkpoint_interval.reset();
  }
  return {};
}

/// Reruns every rank in this process. Returns their concatenated outputs and their total gas.
/// `job` refers to the lease of `replay`.
Replayed run_again(Replay& replay, const node::Execute& execute, const node::Job& job) {
  Replayed replayed;
  node::Report& all = replayed.report;
  const std::uint32_t ranks = replay.lease.size;
  for (replay.lease.rank = 0; replay.lease.rank < ranks; ++replay.lease.rank) {
    const node::Report part = execute(job);
    all.output += part.output;
    all.gas_used += part.gas_used;
    all.exit_code = part.exit_code;
    all.files = part.files;  // Only single-rank tasks keep files.
    all.file_bytes = part.file_bytes;
    all.clock_ns = part.clock_ns;
    all.status = part.status;
    if (!replay.answered_gas.contains({replay.lease.rank, part.gas_used})) {
      replayed.has_answered_gas = false;
    }
    if (part.status != RunStatus::ok) break;
  }
  return replayed;
}

Rerun rerun_differs(const std::string& what, std::string_view here, const std::string& there) {
  return {.verdict = what + ": " + std::string(here) + " here, " + there + " in the receipt"};
}

template <class T>
std::string shown_in_verdict(const T& member) {
  if constexpr (std::is_integral_v<T>) {
    return std::to_string(member);
  } else if constexpr (requires { member.has_value(); }) {
    return member ? shown_in_verdict(*member) : "none";
  } else {
    return member.sha256.to_string();
  }
}

/// Returns the first compared member in which a result differs from that in the receipt.
std::optional<Rerun> first_difference(const model::RunResult& found,
                                      const model::RunResult& claimed) {
  std::optional<Rerun> difference;
  const auto compare = [&](const model::RunField& field, const auto& here, const auto& there) {
    if (difference || !field.is_compared || field.name.text().empty() || here == there) return;
    difference =
        rerun_differs(std::string(field.label), shown_in_verdict(here), shown_in_verdict(there));
  };
  model::RunResult::for_each_member(compare, found, claimed);
  return difference;
}

Result<Rerun> compare_replay(const Replay& replay, const Replayed& replayed) {
  const RunStatus status = replayed.report.status;
  // A segment that asks for the next one completes with an exit code, which is compared below.
  const bool continues = replay.lease.clock_ns && status == RunStatus::exit_code;
  if (status != RunStatus::ok && !continues)
    return rerun_differs("status", to_string(status), "ok");
  VCP_TRY_ASSIGN(const auto result, node::hashed_result(replay.lease, replayed.report));
  const model::RunResult found = result.run_result();
  const model::RunResult& claimed = replay.recorded.result;
  if (auto difference = first_difference(found, claimed)) return std::move(*difference);

  const std::string gas = std::to_string(found.gas_used);
  Rerun same{.is_same = true,
             .verdict = "the same: output " + shown_in_verdict(found.output) + ", " + gas + " gas",
             .clock_ns = found.clock_ns};
  if (result.written) same.written = result.written->files.listed();
  if (!replay.compares_gas || found.gas_used == claimed.gas_used) return same;
  const std::string claimed_gas = std::to_string(claimed.gas_used);
  std::cerr << "vcp: the output, the files and the exit code match, but the receipt has "
            << claimed_gas << " gas";
  if (replayed.has_answered_gas) {
    std::cerr << "; a quorum does not verify gas between nodes with different rules, and another "
                 "accepted result used the same gas as the replay";
  }
  std::cerr << '\n';
  return replayed.has_answered_gas ? same : rerun_differs("gas", gas, claimed_gas);
}

/// Downloads the module or the input, which must have the hash that the receipt names.
Result<std::string> download_for_replay(Session& session, const std::string& target,
                                        const std::string& what, const Digest& hash) {
  std::string bytes;
  const Result<> done = session.download(target, [&](std::string_view part) -> Result<> {
    if (bytes.size() + part.size() > kMaxModuleBytes) {
      return fail(Code::too_large, "the " + what + " is too large to replay");
    }
    bytes += part;
    return {};
  });
  VCP_TRY(done);
  if (sha256(bytes) == hash) return bytes;
  return fail(Code::corrupt, "the server's " + what + " is not the one in the receipt");
}

}  // namespace

Result<Rerun> rerun_task(Session& session, const json::Value& receipt,
                         const std::vector<std::string>& files, const IntervalArguments& intervals,
                         const std::string& directory, const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(auto claimed, read_replay(receipt));
  if (intervals.interval && !claimed.lease.limits.checkpoint_interval) {
    return fail(Code::invalid, "--interval: the task has no checkpoints");
  }
  VCP_TRY_ASSIGN(const auto given, files_to_replay(session, receipt, files, directory));
  const model::RunInputs& inputs = claimed.recorded.inputs;
  const std::string module_target = "/modules/" + inputs.module_id.to_string() + "/content";
  VCP_TRY_ASSIGN(const auto module,
                 download_for_replay(session, module_target, "module", inputs.module_id));
  const std::string task = client::percent_encode(text_at(receipt, "task_id"));
  VCP_TRY_ASSIGN(const auto input, download_for_replay(session, "/tasks/" + task + "/input",
                                                       "input", inputs.input.sha256));
  // The module cache needs its own directory, with the same private mode.
  const std::string storage = directory + "/run";
  std::error_code ignored;
  std::filesystem::create_directory(storage, directory, ignored);
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  VCP_TRY(allow_for_rules(claimed, engine, intervals));
  // A replay leaves nothing behind, except machine code that has taken minutes to make.
  const bool keeps_code = module.size() > wasm::kLargeModuleBytes && cache_directory();
  VCP_TRY_ASSIGN(auto modules,
                 open_module_cache(engine, wasm::Compiler(program), keeps_code ? "" : storage));
  announce_long_compilation(
      modules, inputs.module_id, module,
      claimed.lease.limits.checkpoint_interval ? wasm::Variant::pausable : wasm::Variant::ordinary);
  const node::Execute execute = node::wasm_execute(engine, modules, storage);
  const node::Job job{.lease = claimed.lease,
                      .module = module,
                      .input = input,
                      .files = inputs_of(given),
                      .stop = {}};
  if (claimed.lease.limits.checkpoint_interval) {
    const auto compare_ending = [&claimed](const node::Report& report) {
      return compare_replay(claimed, {.report = report, .has_answered_gas = false});
    };
    return replay_intervals(session, receipt, intervals, {execute, job, compare_ending}, directory);
  }
  Result<Rerun> rerun = compare_replay(claimed, run_again(claimed, execute, job));
  if (rerun) rerun->given = list_local_files(given);
  return rerun;
}

}  // namespace vcp::cli
