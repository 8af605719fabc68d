// SPDX-License-Identifier: Apache-2.0
// `vcp receipts replay`: checks a task's receipt, runs the task again, and compares the results.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "cli/fields.hpp"
#include "cli/files.hpp"
#include "cli/receipts.hpp"
#include "cli/receipts_expectation.hpp"
#include "cli/receipts_files.hpp"
#include "cli/receipts_trust.hpp"
#include "cli/task_files.hpp"
#include "cli/terminal.hpp"
#include "vcp/agent/wasm_execute.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct ReplayArguments {
  std::string task;
  TrustArguments trust;
  std::vector<std::string> files;
};

/// What a receipt says that is needed to run its task again.
struct Replay {
  agent::Lease lease;
  std::string output_sha256;
  std::int64_t exit_code = 0;
  std::optional<std::uint64_t> gas_used;  ///< none: not to be compared
  std::string engine;
  std::string written_sha256;  ///< of the files that it left; "" if the task kept none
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
    return fail(Code::invalid, "its arguments are private: verify the proof of its proof_id");
  }
  if (type == "federated_learning") {
    return fail(Code::invalid, "a training cannot be run again: its data belongs to the nodes");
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
      // Its randomness is that of the task that was run.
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
  std::ranges::sort(replay.lease.env);  // as the coordinator does, by bytes
  replay.output_sha256 = text_at(receipt, "output.sha256");
  replay.exit_code = exit_code->as_int64().value_or(0);
  replay.gas_used = integer_at(receipt, "gas_used");
  replay.engine = text_at(receipt, "engine");
  replay.written_sha256 = text_at(receipt, "output_files.sha256");
  if (!replay.written_sha256.empty()) {
    replay.lease.limits.files_bytes = integer_at(*limits, "files_bytes");
  }
  return replay;
}

/// Runs every rank once more in this process, and returns their outputs in order and their gas.
Result<agent::Report> run_again(Replay& replay, std::string_view module, std::string_view input,
                                std::span<const LocalFile> files, const std::string& directory,
                                const wasm::CompilerProgram& program) {
  auto engine = wasm::Engine::create();
  if (!engine) return std::unexpected(engine.error());
  if (engine->name() != replay.engine) {
    std::cerr << "vcp: it ran on " << harmless(replay.engine) << ", this is " << engine->name()
              << ": gas is not compared\n";
    replay.gas_used.reset();
  }
  auto modules =
      wasm::ModuleCache::open(*engine, wasm::Compiler(program),
                              {.directory = directory, .shape = {.module_bytes = kMaxModuleBytes}});
  if (!modules) return std::unexpected(modules.error());
  const agent::Execute execute = agent::wasm_execute(*engine, *modules, directory);
  agent::Report all;
  all.status = agent::Status::ok;
  const std::uint32_t ranks = replay.lease.size;
  for (replay.lease.rank = 0; replay.lease.rank < ranks; ++replay.lease.rank) {
    agent::Report part = execute({.lease = replay.lease,
                                  .module = module,
                                  .input = input,
                                  .files = inputs_of(files),
                                  .stop = {}});
    all.output += part.output;
    all.gas_used += part.gas_used;
    all.exit_code = part.exit_code;
    all.files = part.files;  // only tasks of one rank keep any
    all.file_bytes = part.file_bytes;
    if (part.status != agent::Status::ok) return part;
  }
  return all;
}

Result<Exit> compare_replay(const Replay& claimed, const agent::Report& found) {
  const std::string output = sha256(found.output).to_string();
  const auto differs = [](std::string_view what, const auto& here, const auto& there) {
    std::cout << what << ": " << here << " here, " << there << " in the receipt\n";
    return Exit::failure;
  };
  // A segment that asks for the next one completes with an exit code, which is compared below.
  const bool continues = claimed.lease.clock_ns && found.status == agent::Status::exit_code;
  if (found.status != agent::Status::ok && !continues) {
    return differs("status", to_string(found.status), "ok");
  }
  if (output != claimed.output_sha256) return differs("output", output, claimed.output_sha256);
  if (!claimed.written_sha256.empty()) {
    const auto files = agent::hashed_files(found);
    if (!files) return std::unexpected(files.error());
    const std::string written = sha256(to_json(*files)).to_string();
    if (written != claimed.written_sha256) return differs("files", written, claimed.written_sha256);
  }
  if (found.exit_code != claimed.exit_code) {
    return differs("exit code", found.exit_code, claimed.exit_code);
  }
  if (claimed.gas_used && found.gas_used != *claimed.gas_used) {
    return differs("gas", found.gas_used, *claimed.gas_used);
  }
  std::cout << "the same: output " << output << ", " << found.gas_used << " gas\n";
  return Exit::success;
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
  if (!done) return std::unexpected(done.error());
  if (sha256(bytes).to_string() == hash) return bytes;
  return fail(Code::corrupt, "the server's " + what + " is not the one in the receipt");
}

/// Returns the task's receipt in canonical form, once it has passed its check.
Result<std::string> fetch_checked_receipt(Session& session, const ReplayArguments& arguments) {
  const auto policy = read_policy(session, arguments.trust);
  if (!policy) return std::unexpected(policy.error());
  const auto evidence = fetch_receipt(session, arguments.task, arguments.trust, *policy);
  if (!evidence) return evidence;
  ExpectationArguments asked;
  asked.task = arguments.task;
  const log::Expectation expectation = read_expectation(asked).value();
  auto report = run_receipt_check(*evidence, *policy, expectation, links_from_server(session));
  if (!report) return std::unexpected(std::move(report.error()));
  // The replay vouches for this task, so its own level is of no interest.
  if (report->links > 0 || report->weakest.level == log::Assurance::unknown) {
    tell_assurance(*report, *policy);
  }
  return std::move(report->verified.receipt);
}

Result<Exit> replay_in(const std::string& directory, Session& session,
                       const ReplayArguments& arguments, const wasm::CompilerProgram& program) {
  const auto checked = fetch_checked_receipt(session, arguments);
  if (!checked) return std::unexpected(checked.error());
  json::Document document;
  const auto receipt = read(document, *checked);
  if (!receipt) return std::unexpected(receipt.error());
  auto claimed = read_replay(*receipt);
  if (!claimed) return std::unexpected(claimed.error());
  const auto files = files_to_replay(session, *receipt, arguments.files, directory);
  if (!files) return std::unexpected(files.error());
  const std::string module_id = claimed->lease.module_id.to_string();
  const auto module =
      download_for_replay(session, "/modules/" + module_id + "/content", "module", module_id);
  if (!module) return std::unexpected(module.error());
  const auto input =
      download_for_replay(session, "/tasks/" + client::percent_encode(arguments.task) + "/input",
                          "input", text_at(*receipt, "input.sha256"));
  if (!input) return std::unexpected(input.error());
  const auto found = run_again(*claimed, *module, *input, *files, directory + "/run", program);
  if (!found) return std::unexpected(found.error());
  return compare_replay(*claimed, *found);
}

Result<Exit> replay_task(Session& session, const ReplayArguments& arguments,
                         const wasm::CompilerProgram& program) {
  std::error_code error;
  std::string directory = (std::filesystem::temp_directory_path(error) / "vcp-replay-XXXXXX");
  if (error || ::mkdtemp(directory.data()) == nullptr) {
    return fail(Code::io, "cannot create a temporary directory");
  }
  // The module cache wants a directory of its own, with the same private mode.
  std::filesystem::create_directory(directory + "/run", directory, error);
  Result<Exit> exit = replay_in(directory, session, arguments, program);
  std::filesystem::remove_all(directory, error);
  return exit;
}

}  // namespace

void add_receipts_replay(CLI::App& group, Commands& commands,
                         const wasm::CompilerProgram& compiler) {
  const auto arguments = std::make_shared<ReplayArguments>();
  CLI::App* const verb = group.add_subcommand(
      "replay", "Run a task again on this machine, and compare the result with its receipt");
  verb->add_option("id", arguments->task, "a completed task")->type_name("TASK")->required();
  declare_files(*verb, arguments->files);
  declare_trust(*verb, arguments->trust);
  declare_witness_wait(*verb, arguments->trust);
  commands.push_back({verb, [arguments, &compiler](Session& session) {
                        return replay_task(session, *arguments, compiler);
                      }});
}

}  // namespace vcp::cli
