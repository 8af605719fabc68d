// SPDX-License-Identifier: Apache-2.0
#include "rerun.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "files.hpp"
#include "files/files.hpp"
#include "json/exact.hpp"
#include "submit/task_files.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/node/wasm_execute.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

/// The fields of a receipt that are needed to rerun its task.
struct Replay {
  node::Lease lease;
  std::string output_sha256;
  std::int64_t exit_code = 0;
  std::optional<std::uint64_t> gas_used;  ///< nullopt if gas should not be compared
  std::string engine;
  std::string written_sha256;  ///< hash of the output files; "" if the task kept none
  /// The rank and gas of each accepted result.
  std::set<std::pair<std::uint64_t, std::uint64_t>> answered_gas;
};

/// The combined result of all ranks.
struct Replayed {
  node::Report report;
  bool has_answered_gas = true;  ///< whether each rank's gas matches an accepted result
};

std::vector<std::string> texts_in(json::Value object, std::string_view member) {
  std::vector<std::string> texts;
  const auto array = object.find(member);
  if (!array) return texts;
  for (const auto& [name, text] : *array) texts.push_back(text.as_string().value_or(""));
  return texts;
}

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
  Replay replay;
  const auto module = Digest::parse(text_at(receipt, "module_id"));
  const auto limits = receipt.find("limits");
  const auto env = receipt.find("env");
  const auto exit_code = receipt.find("exit_code");
  if (!module || !limits || !env || !exit_code) {
    return fail(Code::malformed, "the receipt lacks what is needed to run its task again");
  }
  const auto function = receipt.find("function");
  replay.lease = {
      // A reused result got its random numbers from the task that actually ran.
      .task_id = text_at(receipt, receipt.find("reused") ? "reused.task_id" : "task_id"),
      .module_id = *module,
      .function = function ? function->as_string().value_or("") : "",
      .args = text_at(receipt, "args"),
      .argv = texts_in(receipt, "argv"),
      .limits = {.gas = integer_at(*limits, "gas"),
                 .memory_mb = static_cast<std::uint32_t>(integer_at(*limits, "memory_mb")),
                 .output_bytes = integer_at(*limits, "output_bytes")},
      .max_execution_time = std::chrono::hours(1),
      .size = static_cast<std::uint32_t>(integer_at(receipt, "size"))};
  if (const auto seed = receipt.find("seed")) replay.lease.seed = seed->as_uint64();
  if (const auto clock = receipt.find("clock_ns")) replay.lease.clock_ns = clock->as_uint64();
  for (const auto& [name, value] : *env) {
    replay.lease.env.emplace_back(name, value.as_string().value_or(""));
  }
  std::ranges::sort(replay.lease.env);  // Sort bytewise, as the coordinator does.
  replay.output_sha256 = text_at(receipt, "output.sha256");
  replay.exit_code = exit_code->as_int64().value_or(0);
  replay.gas_used = integer_at(receipt, "gas_used");
  if (const auto answers = receipt.find("answers")) {
    for (const auto& [name, answer] : *answers) {
      if (text_at(answer, "judgement") != "accepted") continue;
      replay.answered_gas.emplace(integer_at(answer, "rank"), integer_at(answer, "gas_used"));
    }
  }
  replay.engine = text_at(receipt, "engine");
  replay.written_sha256 = text_at(receipt, "output_files.sha256");
  if (!replay.written_sha256.empty()) {
    replay.lease.limits.files_bytes = integer_at(*limits, "files_bytes");
  }
  return replay;
}

/// Reruns every rank in this process. Returns their concatenated outputs and their total gas.
Result<Replayed> run_again(Replay& replay, std::string_view module, std::string_view input,
                           std::span<const LocalFile> files, const std::string& directory,
                           const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  if (engine.name() != replay.engine) {
    std::cerr << "vcp: it ran on " << terminal::strip_controls(replay.engine) << ", this is "
              << engine.name() << ": gas is not compared\n";
    replay.gas_used.reset();
  }
  VCP_TRY_ASSIGN(auto modules,
                 wasm::ModuleCache::open(
                     engine, wasm::Compiler(program),
                     {.directory = directory, .shape = {.module_bytes = kMaxModuleBytes}}));
  const node::Execute execute = node::wasm_execute(engine, modules, directory);
  Replayed replayed;
  node::Report& all = replayed.report;
  const std::uint32_t ranks = replay.lease.size;
  for (replay.lease.rank = 0; replay.lease.rank < ranks; ++replay.lease.rank) {
    const node::Report part = execute({.lease = replay.lease,
                                       .module = module,
                                       .input = input,
                                       .files = inputs_of(files),
                                       .stop = {}});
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

Result<Rerun> compare_replay(const Replay& claimed, const Replayed& replayed) {
  const node::Report& found = replayed.report;
  const std::string output = sha256(found.output).to_string();
  // A segment that asks for the next one completes with an exit code, which is compared below.
  const bool continues = claimed.lease.clock_ns && found.status == RunStatus::exit_code;
  if (found.status != RunStatus::ok && !continues) {
    return rerun_differs("status", to_string(found.status), "ok");
  }
  if (output != claimed.output_sha256)
    return rerun_differs("output", output, claimed.output_sha256);
  const std::string gas = std::to_string(found.gas_used);
  Rerun same{.is_same = true,
             .verdict = "the same: output " + output + ", " + gas + " gas",
             .clock_ns = found.clock_ns.value_or(0)};
  if (!claimed.written_sha256.empty()) {
    VCP_TRY_ASSIGN(auto files, node::hashed_files(found));
    same.written = std::move(files);
    const std::string hash = sha256(to_json(same.written)).to_string();
    if (hash != claimed.written_sha256) return rerun_differs("files", hash, claimed.written_sha256);
  }
  if (found.exit_code != claimed.exit_code) {
    return rerun_differs("exit code", std::to_string(found.exit_code),
                         std::to_string(claimed.exit_code));
  }
  if (!claimed.gas_used || found.gas_used == *claimed.gas_used) return same;
  const std::string claimed_gas = std::to_string(*claimed.gas_used);
  std::cerr << "vcp: the output, the files and the exit code match, but the receipt has "
            << claimed_gas << " gas";
  if (replayed.has_answered_gas) {
    std::cerr << "; a quorum does not verify gas, and another accepted result used the same gas as "
                 "the replay";
  }
  std::cerr << '\n';
  return replayed.has_answered_gas ? same : rerun_differs("gas", gas, claimed_gas);
}

/// Downloads the module or the input, which must have the hash that the receipt names.
Result<std::string> download_for_replay(Session& session, const std::string& target,
                                        const std::string& what, const std::string& hash) {
  std::string bytes;
  const Result<> done = session.download(target, [&](std::string_view part) -> Result<> {
    if (bytes.size() + part.size() > kMaxModuleBytes) {
      return fail(Code::too_large, "the " + what + " is too large to replay");
    }
    bytes += part;
    return {};
  });
  VCP_TRY(done);
  if (sha256(bytes).to_string() == hash) return bytes;
  return fail(Code::corrupt, "the server's " + what + " is not the one in the receipt");
}

}  // namespace

Result<Rerun> rerun_task(Session& session, const json::Value& receipt,
                         const std::vector<std::string>& files, const std::string& directory,
                         const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(auto claimed, read_replay(receipt));
  VCP_TRY_ASSIGN(const auto given, files_to_replay(session, receipt, files, directory));
  const std::string module_id = claimed.lease.module_id.to_string();
  VCP_TRY_ASSIGN(
      const auto module,
      download_for_replay(session, "/modules/" + module_id + "/content", "module", module_id));
  const std::string task = client::percent_encode(text_at(receipt, "task_id"));
  VCP_TRY_ASSIGN(const auto input, download_for_replay(session, "/tasks/" + task + "/input",
                                                       "input", text_at(receipt, "input.sha256")));
  // The module cache needs its own directory, with the same private mode.
  std::error_code ignored;
  std::filesystem::create_directory(directory + "/run", directory, ignored);
  VCP_TRY_ASSIGN(const auto found,
                 run_again(claimed, module, input, given, directory + "/run", program));
  Result<Rerun> rerun = compare_replay(claimed, found);
  if (rerun) rerun->given = list_local_files(given);
  return rerun;
}

}  // namespace vcp::cli
