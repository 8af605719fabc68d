// SPDX-License-Identifier: Apache-2.0
// Receipts, from the server or from files, and the log that they are leaves of.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <memory>
#include <thread>

#include "cli/command.hpp"
#include "cli/fields.hpp"
#include "cli/files.hpp"
#include "cli/output_file.hpp"
#include "cli/print.hpp"
#include "cli/task_files.hpp"
#include "vcp/agent/wasm_execute.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/client/url.hpp"
#include "vcp/log/monitor.hpp"
#include "vcp/log/receipt.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxLogKeyBytes = 64 * 1024;

struct ReceiptArguments {
  std::string task;
  std::string file;
  std::string key;
  std::string state = "vcp-log.checkpoint";
  std::vector<std::string> files;
  std::uint32_t interval = 10;
  bool once = false;
  bool json = false;
};

// --- Keys

/// A verifier key, or a file with such keys.
Result<std::vector<log::VerifierKey>> keys_of(const std::string& argument) {
  auto keys = log::parse_verifier_keys(argument);
  if (keys) return keys;
  const auto text = read_file(argument, kMaxLogKeyBytes);
  return text ? log::parse_verifier_keys(*text) : keys;
}

/// Those given, or those that the server says are its own.
Result<std::vector<log::VerifierKey>> keys_for(Session& session, const std::string& argument) {
  if (!argument.empty()) return keys_of(argument);
  const auto text = session.get_at_root("/log/key");
  if (!text) return std::unexpected(text.error());
  std::cerr << "vcp: no --key given: trusting the key that the server names\n" << *text;
  return log::parse_verifier_keys(*text);
}

// --- get, verify

std::string task_path(const std::string& task) { return "/tasks/" + client::percent_encode(task); }

Result<Exit> get(Session& session, const ReceiptArguments& arguments) {
  const auto receipt = session.get(task_path(arguments.task) + "/receipt");
  if (!receipt) return std::unexpected(receipt.error());
  return print(*receipt + "\n");
}

Result<Exit> verify(const ReceiptArguments& arguments) {
  const auto keys = keys_of(arguments.key);
  if (!keys) return std::unexpected(keys.error());
  const auto json = read_json_file(arguments.file, log::kMaxReceiptBytes);
  if (!json) return std::unexpected(json.error());
  const auto verified = log::verify_receipt(*json, *keys);
  if (!verified) return std::unexpected(verified.error());
  if (arguments.json) return print(verified->receipt + "\n");
  return print("leaf " + std::to_string(verified->leaf_index) +
               " of the log: " + verified->digest.to_string() + "\n");
}

// --- monitor

/// Tiles of the server's log.
log::ReadTile tiles_of(Session& session) {
  return [&session](const log::TilePath& path) -> Result<log::Tile> {
    const auto bytes = session.get_at_root("/log/" + to_string(path));
    if (!bytes) return std::unexpected(bytes.error());
    return log::Tile::parse(*bytes);
  };
}

/// The checkpoint that was seen last; nothing if this is the first look.
Result<std::optional<log::Checkpoint>> last_seen(const fs::path& file,
                                                 const std::vector<log::VerifierKey>& keys) {
  std::error_code error;
  if (!fs::exists(file, error)) return std::nullopt;
  const auto note = read_file(file.string(), log::kMaxNoteBytes);
  if (!note) return std::unexpected(note.error());
  const auto opened = log::open_checkpoint(*note, keys);
  if (!opened) return fail(opened.error().code, file.string() + ": " + opened.error().message);
  return opened->checkpoint;
}

/// Looks once: the new checkpoint must be signed, and the log must only have grown.
Result<> look(Session& session, const ReceiptArguments& arguments,
              const std::vector<log::VerifierKey>& keys) {
  const auto seen = last_seen(arguments.state, keys);
  if (!seen) return std::unexpected(seen.error());
  const auto note = session.get_at_root("/log/checkpoint");
  if (!note) return std::unexpected(note.error());
  const auto opened = log::open_checkpoint(*note, keys);
  if (!opened) return std::unexpected(opened.error());
  const log::Checkpoint& next = opened->checkpoint;
  if (*seen) {
    const Result<> grown = log::check_growth(**seen, next, tiles_of(session));
    if (!grown) return grown;
  }
  const std::uint64_t before = *seen ? (*seen)->tree.size : 0;
  const auto told = print(next.origin + ": " + std::to_string(next.tree.size) + " leaves, " +
                          std::to_string(next.tree.size - before) + " new, consistent\n");
  if (!told) return std::unexpected(told.error());
  return write_file(arguments.state, *note, 0666);
}

/// Whether the server could not be asked, which says nothing of the log.
bool may_pass(const Error& error) {
  return error.code == Code::io || error.code == Code::timed_out || error.code == Code::unavailable;
}

Result<Exit> monitor(Session& session, const ReceiptArguments& arguments) {
  const auto keys = keys_for(session, arguments.key);
  if (!keys) return std::unexpected(keys.error());
  while (true) {
    const Result<> looked = look(session, arguments, *keys);
    if (!looked && (arguments.once || !may_pass(looked.error()))) {
      return std::unexpected(looked.error());
    }
    if (!looked) std::cerr << "vcp: " << looked.error().message << '\n';
    if (arguments.once) return Exit::success;
    std::this_thread::sleep_for(std::chrono::seconds(arguments.interval));
  }
}

// --- replay

/// What a receipt says that is needed to run its task again.
struct Replay {
  agent::Lease lease;
  std::string output_sha256;
  std::int64_t exit_code = 0;
  std::optional<std::uint64_t> gas_used;  ///< none: not to be compared
  std::string engine;
  std::string files_sha256;    ///< of those that it had; "" if there were none
  std::string written_sha256;  ///< of those that it left; "" if the task kept none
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
  if (!module || !limits || !env)
    return fail(Code::malformed, "the server's response is not a receipt");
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
  replay.exit_code = receipt.find("exit_code")->as_int64().value_or(0);
  replay.gas_used = integer_at(receipt, "gas_used");
  replay.engine = text_at(receipt, "engine");
  replay.files_sha256 = text_at(receipt, "files.sha256");
  replay.written_sha256 = text_at(receipt, "output_files.sha256");
  if (!replay.written_sha256.empty()) {
    replay.lease.limits.files_bytes = integer_at(*limits, "files_bytes");
  }
  return replay;
}

/// Every rank once more, in this process: their outputs in order, gas added up.
Result<agent::Report> run_again(Replay& replay, std::string_view module, std::string_view input,
                                std::span<const LocalFile> files,
                                const wasm::CompilerProgram& program) {
  auto engine = wasm::Engine::create();
  if (!engine) return std::unexpected(engine.error());
  if (engine->name() != replay.engine) {
    std::cerr << "vcp: it ran on " << replay.engine << ", this is " << engine->name()
              << ": gas is not compared\n";
    replay.gas_used.reset();
  }
  std::string directory = (fs::temp_directory_path() / "vcp-replay-XXXXXX").string();
  if (::mkdtemp(directory.data()) == nullptr) return fail(Code::io, "no temporary directory");
  const auto remove = [](const std::string* path) {
    std::error_code ignored;
    fs::remove_all(*path, ignored);
  };
  const std::unique_ptr<std::string, decltype(remove)> removed(&directory, remove);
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

/// What stands for the files in a receipt; "" if there are none.
std::string digest_of(std::span<const LocalFile> files) {
  if (files.empty()) return {};
  std::vector<ListedFile> listed;
  for (const LocalFile& file : files) {
    const std::string_view bytes = file.content.bytes();
    listed.push_back({.path = file.path, .size = bytes.size(), .sha256 = sha256(bytes)});
  }
  return sha256(to_json(listed)).to_string();
}

Result<Exit> compare(const Replay& claimed, const agent::Report& found) {
  const std::string output = sha256(found.output).to_string();
  const auto differs = [](std::string_view what, const auto& here, const auto& there) {
    std::cout << what << ": " << here << " here, " << there << " in the receipt\n";
    return Exit::failure;
  };
  if (found.status != agent::Status::ok) return differs("status", to_string(found.status), "ok");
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

Result<std::string> download(Session& session, const std::string& target) {
  std::string bytes;
  const Result<> done = session.download(target, [&bytes](std::string_view part) -> Result<> {
    if (bytes.size() + part.size() > kMaxModuleBytes) return fail(Code::too_large, "too large");
    bytes += part;
    return {};
  });
  if (!done) return std::unexpected(done.error());
  return bytes;
}

Result<Exit> replay(Session& session, const ReceiptArguments& arguments,
                    const wasm::CompilerProgram& program) {
  const auto answer = session.get(task_path(arguments.task) + "/receipt");
  if (!answer) return std::unexpected(answer.error());
  json::Document document;
  const auto object = read(document, *answer);
  if (!object) return std::unexpected(object.error());
  const auto receipt = object->find("receipt");
  if (!receipt) return fail(Code::malformed, "the server's response is not a receipt");
  auto claimed = read_replay(*receipt);
  if (!claimed) return std::unexpected(claimed.error());
  const auto module =
      download(session, "/modules/" + claimed->lease.module_id.to_string() + "/content");
  if (!module) return std::unexpected(module.error());
  const auto input = download(session, task_path(arguments.task) + "/input");
  if (!input) return std::unexpected(input.error());
  if (sha256(*input).to_string() != text_at(*receipt, "input.sha256")) {
    std::cout << "the server's input is not the one in the receipt\n";
    return Exit::failure;
  }
  const auto files = map_files(arguments.files);
  if (!files) return std::unexpected(files.error());
  if (digest_of(*files) != claimed->files_sha256) {
    return fail(Code::invalid, files->empty() ? "the task had files: name the same ones with --file"
                                              : "these are not the files that the task had");
  }
  const auto found = run_again(*claimed, *module, *input, *files, program);
  if (!found) return std::unexpected(found.error());
  return compare(*claimed, *found);
}

}  // namespace

void add_receipts(CLI::App& app, Commands& commands, const wasm::CompilerProgram& compiler) {
  CLI::App* group =
      app.add_subcommand("receipts", "Get and verify receipts, and monitor their log");
  auto arguments = std::make_shared<ReceiptArguments>();
  const auto add = [&](const char* name, const char* help) {
    return group->add_subcommand(name, help);
  };
  const auto takes_task = [&](CLI::App* verb) {
    verb->add_option("id", arguments->task, "a completed task")->type_name("TASK")->required();
  };
  constexpr const char* kKeyHelp = "the log's verifier key, or a file with such keys";

  CLI::App* got = add("get", "Print a task's receipt, with proof that it is in the log");
  takes_task(got);
  commands.push_back({got, [arguments](Session& session) { return get(session, *arguments); }});

  CLI::App* verified = add("verify", "Verify a receipt offline");
  verified->add_option("FILE", arguments->file, "a receipt from vcp receipts get")->required();
  verified->add_option("--key", arguments->key, kKeyHelp)->required();
  verified->add_flag("--json", arguments->json, "print the receipt");
  commands.push_back({verified, [arguments](Session&) { return verify(*arguments); }});

  CLI::App* watched =
      add("monitor", "Follow the log; exits with 1 if it ever did anything but grow");
  watched->add_option("--key", arguments->key, kKeyHelp);
  watched->add_option("--state", arguments->state, "file for the last checkpoint seen")
      ->capture_default_str();
  watched->add_option("--interval", arguments->interval, "seconds between checks")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  watched->add_flag("--once", arguments->once, "check once and exit");
  commands.push_back(
      {watched, [arguments](Session& session) { return monitor(session, *arguments); }});

  CLI::App* replayed =
      add("replay", "Run a task again on this machine, and compare the result with its receipt");
  takes_task(replayed);
  declare_files(*replayed, arguments->files);
  commands.push_back({replayed, [arguments, &compiler](Session& session) {
                        return replay(session, *arguments, compiler);
                      }});
}

}  // namespace vcp::cli
