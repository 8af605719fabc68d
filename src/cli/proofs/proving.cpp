// SPDX-License-Identifier: Apache-2.0
// Creates witnesses and proofs on the local machine, from circom and snarkjs files.
#include "proving.hpp"

#include <chrono>
#include <filesystem>
#include <iostream>
#include <memory>

#include "base/files/cache_directory.hpp"
#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/files/secret_files.hpp"
#include "base/output/warning.hpp"
#include "salts.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/try.hpp"
#include "vcp/circom/witness.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxSignalsBytes = std::size_t{64} << 20;
constexpr std::size_t kMaxWitnessBytes = std::size_t{4} << 30;

struct ProveArguments {
  std::string zkey;
  std::string wtns;
  std::string proof = "proof.json";
  std::string statement = "public.json";
  unsigned threads = usable_processors();
};

Result<Exit> prove(const ProveArguments& arguments) {
  VCP_TRY_ASSIGN(const auto cache, cache_directory());
  VCP_TRY_ASSIGN(const auto wtns, read_file(arguments.wtns, kMaxWitnessBytes));
  SystemRandom random;
  VCP_TRY_ASSIGN(const auto prover,
                 zk::Prover::open(arguments.zkey, cache / "zkeys", arguments.threads, random));
  if (zk::is_development(prover.verifying_key())) warn_of_development_key();
  VCP_TRY_ASSIGN(const auto proven, prover.prove(wtns, arguments.threads, random));
  const std::string signals = zk::to_snarkjs_json(proven.signals);
  VCP_TRY(write_file(arguments.statement, signals, 0666));
  const std::string proof = zk::to_snarkjs_json(proven.proof);
  VCP_TRY(write_file(arguments.proof, proof, 0666));
  return Exit::success;
}

Result<Exit> run_prove(const ProveArguments& arguments) {
  const FileArguments files{
      .inputs = {{"ZKEY", arguments.zkey, FileKind::zkey},
                 {"WTNS", arguments.wtns, FileKind::wtns}},
      .outputs = {{"--proof", arguments.proof, FileKind::proof},
                  {"--public", arguments.statement, FileKind::public_signals}}};
  return files.run([&arguments] { return prove(arguments); });
}

struct WitnessArguments {
  std::string calculator;
  std::string inputs;
  std::string wtns;
  std::uint64_t seconds = 600;
  std::uint64_t memory_mb = 2048;
};

/// Compiles a witness calculator to machine code, or loads it from the cache.
Result<std::shared_ptr<const wasm::CompiledModule>> load_calculator(
    const std::string& path, const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(const auto cache, cache_directory());
  VCP_TRY_ASSIGN(const auto binary, read_file(path, wasm::ShapeLimits{}.module_bytes));
  if (const auto info = circom::inspect_calculator(binary); !info) {
    return fail(info.error().code, path + ": " + info.error().message);
  }
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  VCP_TRY_ASSIGN(auto modules, wasm::ModuleCache::open(engine, wasm::Compiler(program),
                                                       {.directory = cache / "calculators",
                                                        .host = circom::imports()}));
  return modules.get(sha256(binary), binary);
}

Result<circom::Witness> run_calculator(const WitnessArguments& arguments, std::string_view inputs,
                                       const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(const auto calculator, load_calculator(arguments.calculator, program));
  const wasm::CallLimits limits{.gas = UINT64_MAX,
                                .memory_bytes = arguments.memory_mb << 20,
                                .output_bytes = kMaxWitnessBytes,
                                .time = std::chrono::seconds(arguments.seconds)};
  return circom::calculate_witness(*calculator, inputs, limits);
}

Result<Exit> calculate(const WitnessArguments& arguments, const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(const auto inputs, read_file(arguments.inputs, kMaxSignalsBytes));
  VCP_TRY_ASSIGN(const auto witness, run_calculator(arguments, inputs, program));
  warn_if_weak_salt(inputs);
  std::cerr << with_cut_shown(
      {.text = witness.log, .cut_at = witness.log_cut_at, .omitted = witness.log_omitted});
  VCP_TRY(write_secret(arguments.wtns, witness.wtns));
  return Exit::success;
}

Result<Exit> run_witness(const WitnessArguments& arguments, const wasm::CompilerProgram& program) {
  const FileArguments files{.inputs = {{"CALCULATOR", arguments.calculator, FileKind::wasm},
                                       {"INPUTS", arguments.inputs, FileKind::inputs}},
                            .outputs = {{"WTNS", arguments.wtns, FileKind::wtns}}};
  return files.run([&arguments, &program] { return calculate(arguments, program); });
}

void add_witness(CLI::App& proofs, Commands& commands, const wasm::CompilerProgram& program) {
  CLI::App* verb = proofs.add_subcommand(
      "witness", "Compute a witness with circom's own calculator, in the sandbox");
  auto arguments = std::make_shared<WitnessArguments>();
  verb->add_option("CALCULATOR", arguments->calculator, "the .wasm from circom")->required();
  verb->add_option("INPUTS", arguments->inputs,
                   "JSON file with the input signals, or - for standard input")
      ->required();
  verb->add_option("WTNS", arguments->wtns, "file for the witness, readable only by you")
      ->required();
  verb->add_option("--timeout", arguments->seconds, "time limit in seconds")
      ->check(CLI::Range(1U, 86'400U))
      ->capture_default_str();
  verb->add_option("--memory-mb", arguments->memory_mb, "memory limit in MiB")
      ->check(CLI::Range(1U, 4096U))
      ->capture_default_str();
  commands.push_back(
      offline_command(verb, [arguments, program] { return run_witness(*arguments, program); }));
}

void add_prove(CLI::App& proofs, Commands& commands) {
  CLI::App* verb = proofs.add_subcommand(
      "prove", "Prove a witness with a snarkjs Groth16 key, without a server");
  auto arguments = std::make_shared<ProveArguments>();
  verb->add_option("ZKEY", arguments->zkey, "the circuit's proving key")->required();
  verb->add_option("WTNS", arguments->wtns, "the witness, or - for standard input")->required();
  verb->add_option("--proof", arguments->proof, "file for the proof")
      ->type_name("FILE")
      ->capture_default_str();
  verb->add_option("--public", arguments->statement, "file for the public signals")
      ->type_name("FILE")
      ->capture_default_str();
  verb->add_option("--threads", arguments->threads, "maximum number of threads")
      ->check(CLI::Range(1U, 1024U))
      ->capture_default_str();
  commands.push_back(offline_command(verb, [arguments] { return run_prove(*arguments); }));
}

}  // namespace

Result<bool> can_prove(const std::string& calculator, const std::string& zkey,
                       std::string_view inputs) {
  WitnessArguments arguments;
  arguments.calculator = calculator;
  VCP_TRY_ASSIGN(const auto witness,
                 run_calculator(arguments, inputs, wasm::CompilerProgram::at("/proc/self/exe")));
  VCP_TRY_ASSIGN(const auto cache, cache_directory());
  SystemRandom random;
  const auto prover = zk::Prover::open(zkey, cache / "zkeys", usable_processors(), random);
  if (!prover) return fail(prover.error().code, zkey + ": " + prover.error().message);
  const auto proven = prover->prove(witness.wtns, usable_processors(), random);
  if (!proven && proven.error().code != Code::invalid) return std::unexpected(proven.error());
  return proven.has_value();
}

void add_proving(CLI::App& proofs, Commands& commands, const wasm::CompilerProgram& compiler) {
  add_witness(proofs, commands, compiler);
  add_prove(proofs, commands);
}

}  // namespace vcp::cli
