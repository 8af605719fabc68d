// SPDX-License-Identifier: Apache-2.0
#include "rerun.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>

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

/// The combined result of all ranks.
struct Replayed {
  node::Report report;
  bool has_answered_gas = true;  ///< whether each rank's gas matches an accepted result
};

/// Reruns every rank in this process. Returns their concatenated outputs and their total gas.
/// `job` refers to the lease of `replay`.
Replayed run_again(Replay& replay, const node::Execute& execute, const node::Job& job) {
  Replayed replayed;
  node::Report& all = replayed.report;
  // A false receipt must not make a gang fill the memory.
  const std::uint64_t most_bytes =
      std::max(replay.recorded.result.output.size, model::kMaxOutputBytes);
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
    all.detail = part.detail;
    if (!replay.answered_gas.contains({replay.lease.rank, part.gas_used})) {
      replayed.has_answered_gas = false;
    }
    if (part.status != RunStatus::ok || all.output.size() > most_bytes) break;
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
  if (status != RunStatus::ok && !continues) {
    Rerun rerun = rerun_differs("status", to_string(status), "ok");
    rerun.obstacle = find_obstacle("it", replayed.report);
    if (model::depends_on_engine(status, model::rules_of(replay.engine))) {
      rerun.obstacle =
          Error{.code = Code::conflict, .message = "the other rules may explain " + rerun.verdict};
    }
    return rerun;
  }
  VCP_TRY_ASSIGN(const auto result, node::hashed_result(replay.lease, replayed.report));
  const model::RunResult found = result.run_result();
  const model::RunResult& claimed = replay.recorded.result;
  if (auto difference = first_difference(found, claimed)) return std::move(*difference);

  const std::string gas = std::to_string(found.gas_used);
  Rerun same{.is_same = true,
             .verdict = "the same: output " + shown_in_verdict(found.output) + ", " + gas + " gas",
             .clock_ns = found.clock_ns,
             .written_bytes = replayed.report.file_bytes};
  if (result.written) same.written = result.written->files.listed();
  if (!replay.compares_gas || found.gas_used == claimed.gas_used) return same;
  const std::string claimed_gas = std::to_string(claimed.gas_used);
  std::string note =
      "the output, the files and the exit code match, but the receipt has " + claimed_gas + " gas";
  if (replayed.has_answered_gas) {
    note +=
        "; a quorum does not verify gas between nodes with different rules, and another "
        "accepted result used the same gas as the replay";
  }
  replay.note(note);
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
  const auto print_note = [](const std::string& text) {
    std::cerr << "vcp: " << terminal::strip_controls(text) << '\n';
  };
  VCP_TRY_ASSIGN(auto claimed, read_replay(receipt, print_note));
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
  allow_for_rules(claimed, engine);
  if (intervals.interval && !claimed.compares_gas) {
    return fail(Code::invalid, "--interval: checkpoints can be compared only under the same rules");
  }
  VCP_TRY_ASSIGN(auto modules, open_replay_cache(engine, program, module.size(), storage));
  announce_long_compilation(modules, inputs.module_id, module, claimed.variant());
  const node::Execute execute = node::wasm_execute(engine, modules, storage);
  const node::Job job{.lease = claimed.lease,
                      .module = module,
                      .input = input,
                      .files = inputs_of(given),
                      .stop = {}};
  if (claimed.lease.limits.checkpoint_interval) {
    return replay_intervals(session, receipt, intervals, {execute, job, claimed}, directory);
  }
  Result<Rerun> rerun = rerun_ranks(claimed, execute, job);
  if (rerun) rerun->given = list_local_files(given);
  return rerun;
}

Result<Replay> read_replay(json::Value receipt, ReplayNote note) {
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
  replay.note = std::move(note);
  replay.recorded = std::move(*recorded);
  static_cast<model::RunParameters&>(replay.lease) = replay.recorded.inputs;
  // Nodes get the variables in the order of their bytes, but receipts sort names as UTF-16.
  std::ranges::sort(replay.lease.env);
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
  replay.lacks_order_of_variables =
      integer_at(receipt, "version") == 1 && model::rules_of(replay.engine).version == 0;
  return replay;
}

void allow_for_rules(Replay& replay, const wasm::Engine& engine) {
  const model::Rules rules = model::rules_of(replay.engine);
  if (same_rules(rules, model::kCurrentRules)) return;
  replay.note("it ran on " + replay.engine + ", this is " + std::string(engine.name()) +
              ": the rules differ, so gas is not compared" +
              (rules.has_other_nans ? ", and NaNs may have other bits" : ""));
  replay.compares_gas = false;
  if (replay.lease.limits.checkpoint_interval) {
    replay.note("checkpoints depend on gas, so only the result is compared");
    replay.lease.limits.checkpoint_interval.reset();
  }
}

Result<wasm::ModuleCache> open_replay_cache(wasm::Engine& engine,
                                            const wasm::CompilerProgram& program,
                                            std::uint64_t module_bytes,
                                            const std::string& temporary) {
  if (module_bytes > wasm::kLargeModuleBytes) {
    if (auto own = open_module_cache(engine, wasm::Compiler(program))) return own;
  }
  return open_module_cache(engine, wasm::Compiler(program), temporary);
}

Result<Rerun> rerun_ranks(Replay& replay, const node::Execute& execute, const node::Job& job) {
  constexpr int kMaxOrders = 24;
  for (int tried = 0; tried < kMaxOrders; ++tried) {
    Result<Rerun> rerun = compare_replay(replay, run_again(replay, execute, job));
    if (!rerun || rerun->is_same || rerun->obstacle || !replay.lacks_order_of_variables)
      return rerun;
    if (!std::ranges::next_permutation(replay.lease.env).found) return rerun;
  }
  return fail(
      Code::conflict,
      "the result differs, but its receipt does not record the order of its environment variables");
}

Result<Rerun> compare_ending(const Replay& replay, const node::Report& report) {
  return compare_replay(replay, {.report = report, .has_answered_gas = false});
}

std::optional<Error> find_obstacle(const std::string& subject, const node::Report& report) {
  if (is_deterministic(report.status)) return std::nullopt;
  return Error{.code = report.status == RunStatus::timeout ? Code::timed_out : Code::io,
               .message = subject + " could not be run on this machine (" +
                          std::string(to_string(report.status)) + ") " +
                          terminal::strip_controls(report.detail)};
}

std::vector<ListedFile> next_segment_files(const Rerun& rerun) {
  std::vector<ListedFile> files = rerun.given;
  std::erase_if(files, [](const ListedFile& file) { return file.path.starts_with("state/"); });
  for (ListedFile file : rerun.written) {
    file.path.insert(0, "state/");
    files.push_back(std::move(file));
  }
  std::ranges::sort(files, {}, &ListedFile::path);
  return files;
}

std::string find_handover_flaw(const Rerun& rerun, const json::Value& next) {
  if (rerun.clock_ns != integer_at(next, "clock_ns")) {
    return "clock: " + std::to_string(rerun.clock_ns) + " ns here, " + text_at(next, "clock_ns") +
           " ns in the receipt of the next segment";
  }
  return files_match_receipt(next, next_segment_files(rerun)) ? "" : kOtherState;
}

}  // namespace vcp::cli
