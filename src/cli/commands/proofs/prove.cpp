// SPDX-License-Identifier: Apache-2.0
#include <iostream>

#include "base/files/cache_directory.hpp"
#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/files/secret_files.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "proofs/proving.hpp"
#include "proofs/salts.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxSignalsBytes = std::size_t{64} << 20;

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
  WitnessCalculator calculator;
  std::string inputs;
  std::string wtns;
};

Result<Exit> calculate(const WitnessArguments& arguments, const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(const auto inputs, read_file(arguments.inputs, kMaxSignalsBytes));
  VCP_TRY_ASSIGN(const auto witness, run_calculator(arguments.calculator, inputs, program));
  warn_if_weak_salt(inputs);
  std::cerr << with_cut_shown(
      {.text = witness.log, .cut_at = witness.log_cut_at, .omitted = witness.log_omitted});
  VCP_TRY(write_secret(arguments.wtns, witness.wtns));
  return Exit::success;
}

Result<Exit> run_witness(const WitnessArguments& arguments, const wasm::CompilerProgram& program) {
  const FileArguments files{.inputs = {{"CALCULATOR", arguments.calculator.path, FileKind::wasm},
                                       {"INPUTS", arguments.inputs, FileKind::inputs}},
                            .outputs = {{"WTNS", arguments.wtns, FileKind::wtns}}};
  return files.run([&arguments, &program] { return calculate(arguments, program); });
}

void add_witness(const Group& proofs, const wasm::CompilerProgram& program) {
  auto arguments = std::make_shared<WitnessArguments>();
  CLI::App* verb = proofs.add(
      {"witness", "Compute a witness with circom's own calculator, in the sandbox", kPlain,
       "circuit.wasm inputs.json witness.wtns"},
      arguments, [program](const WitnessArguments& given) { return run_witness(given, program); });
  verb->add_option("CALCULATOR", arguments->calculator.path, "the .wasm from circom")->required();
  verb->add_option("INPUTS", arguments->inputs,
                   "JSON file with the input signals, or - for standard input")
      ->required();
  verb->add_option("WTNS", arguments->wtns, "file for the witness, readable only by you")
      ->required();
  add_bounded(*verb, "--timeout", arguments->calculator.seconds, 1U, 86'400U,
              "time limit in seconds");
  add_bounded(*verb, "--memory-mb", arguments->calculator.memory_mb, 1U, 4096U,
              "memory limit in MiB");
}

void add_prove(const Group& proofs) {
  auto arguments = std::make_shared<ProveArguments>();
  CLI::App* verb =
      proofs.add({"prove", "Prove a witness with a snarkjs Groth16 key, without a server", kPlain,
                  "circuit.zkey witness.wtns"},
                 arguments, run_prove);
  verb->add_option("ZKEY", arguments->zkey, "the circuit's proving key")->required();
  verb->add_option("WTNS", arguments->wtns, "the witness, or - for standard input")->required();
  add_path(*verb, "--proof", arguments->proof, "file for the proof")->capture_default_str();
  add_path(*verb, "--public", arguments->statement, "file for the public signals")
      ->capture_default_str();
  add_bounded(*verb, "--threads", arguments->threads, 1U, 1024U, "maximum number of threads");
}

}  // namespace

void add_proving(const Group& proofs, const wasm::CompilerProgram& compiler) {
  add_witness(proofs, compiler);
  add_prove(proofs);
}

}  // namespace vcp::cli
