// SPDX-License-Identifier: Apache-2.0
// Creates circuit keys on the local machine, in the file formats of circom and snarkjs.

#include "vcp/zk/setup.hpp"

#include <filesystem>
#include <iostream>
#include <memory>
#include <system_error>

#include "api/print.hpp"
#include "base/files/file_kinds.hpp"
#include "base/files/output_file.hpp"
#include "base/files/secret_files.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/verify.hpp"

namespace vcp::cli {

namespace {

struct SetupArguments {
  std::string in;
  std::string ptau;
  std::string out;
  std::string name;
  bool development = false;
  unsigned threads = usable_processors();
};

/// Returns whether the input key is also the output. That is safe, because the new key includes all
/// earlier contributions.
bool is_in_place(const SetupArguments& arguments) {
  std::error_code ignored;
  return std::filesystem::equivalent(arguments.in, arguments.out, ignored);
}

/// Backs up the key at `path` if it has contributions, because they cannot be recreated.
Result<> keep_finished_key(const std::string& path) {
  if (!is_regular_argument(path)) return {};
  const auto file = MappedFile::open(path);
  if (!file || !zk::export_key(file->bytes()) || zk::is_development_key(file->bytes())) return {};
  VCP_TRY_ASSIGN(const auto kept, keep_copy(path));
  std::cerr << "vcp: the earlier key, which has contributions, is kept in " << kept << '\n';
  return {};
}

/// Writes the key, and prints the hash that participants compare.
Result<Exit> save_key(const Result<zk::NewKey>& made, const SetupArguments& arguments) {
  VCP_TRY(made);
  VCP_TRY(is_in_place(arguments) ? Result<>() : keep_finished_key(arguments.out));
  VCP_TRY(write_file(arguments.out, made->zkey, 0666));
  if (zk::is_development_key(made->zkey)) warn_of_development_key();
  return print(to_hex(made->hash) + "\n");
}

Result<Exit> set_up(const SetupArguments& arguments) {
  VCP_TRY_ASSIGN(const auto circuit, MappedFile::open(arguments.in));
  if (arguments.development) {
    return save_key(zk::set_up_for_development(circuit.bytes(), arguments.threads), arguments);
  }
  VCP_TRY_ASSIGN(const auto tau, MappedFile::open(arguments.ptau));
  SystemRandom random;
  return save_key(zk::set_up(circuit.bytes(), tau.bytes(), arguments.threads, random), arguments);
}

Result<Exit> contribute(const SetupArguments& arguments) {
  VCP_TRY_ASSIGN(const auto key, MappedFile::open(arguments.in));
  SystemRandom random;
  return save_key(zk::contribute(key.bytes(), arguments.name, arguments.threads, random),
                  arguments);
}

Result<Exit> export_key(const SetupArguments& arguments) {
  VCP_TRY_ASSIGN(const auto file, MappedFile::open(arguments.in));
  VCP_TRY_ASSIGN(const auto key, zk::export_key(file.bytes()));
  if (zk::is_development_key(file.bytes())) warn_of_development_key();
  return to_exit(write_file(arguments.out, key, 0666));
}

Result<Exit> run_set_up(const SetupArguments& arguments) {
  if (arguments.ptau.empty() && !arguments.development) {
    return usage_error("--ptau is required, or --development for an unsafe key to try things with");
  }
  const FileArguments files{.inputs = {{"R1CS", arguments.in, FileKind::r1cs},
                                       {"--ptau", arguments.ptau, FileKind::ptau}},
                            .outputs = {{"ZKEY", arguments.out, FileKind::zkey}}};
  return files.run([&arguments] { return set_up(arguments); });
}

Result<Exit> run_contribute(const SetupArguments& arguments) {
  FileArguments files{.inputs = {{"IN", arguments.in, FileKind::zkey}},
                      .outputs = {{"OUT", arguments.out, FileKind::zkey}}};
  if (is_in_place(arguments)) files.outputs.clear();
  return files.run([&arguments] { return contribute(arguments); });
}

Result<Exit> run_export_key(const SetupArguments& arguments) {
  const FileArguments files{.inputs = {{"ZKEY", arguments.in, FileKind::zkey}},
                            .outputs = {{"JSON", arguments.out, FileKind::verification_key}}};
  return files.run([&arguments] { return export_key(arguments); });
}

void add_threads(CLI::App& verb, SetupArguments& arguments) {
  verb.add_option("--threads", arguments.threads, "maximum number of threads")
      ->check(CLI::Range(1U, 1024U))
      ->capture_default_str();
}

}  // namespace

void add_setup(CLI::App& circuits, Commands& commands) {
  auto arguments = std::make_shared<SetupArguments>();

  CLI::App* setup = circuits.add_subcommand(
      "setup", "Create a circuit's initial proving key and print its hash, without a server");
  setup->add_option("R1CS", arguments->in, "the .r1cs from circom")->required();
  setup
      ->add_option("ZKEY", arguments->out,
                   "file for the key; one from --ptau needs a contribution before it can be used")
      ->required();
  CLI::Option* const ptau = setup
                                ->add_option("--ptau", arguments->ptau,
                                             "powers of tau from snarkjs, prepared for phase 2")
                                ->type_name("FILE");
  setup
      ->add_flag(
          "--development", arguments->development,
          "make a finished but unsafe key without powers of tau: anyone can forge its proofs")
      ->excludes(ptau);
  add_threads(*setup, *arguments);
  commands.push_back(offline_command(setup, [arguments] { return run_set_up(*arguments); }));

  CLI::App* contribution = circuits.add_subcommand(
      "contribute", "Contribute a secret to a proving key and print the contribution's hash");
  contribution->add_option("IN", arguments->in, "the current .zkey")->required();
  contribution->add_option("OUT", arguments->out, "file for the new .zkey")->required();
  contribution->add_option("--name", arguments->name, "name of the contributor, which is public");
  add_threads(*contribution, *arguments);
  commands.push_back(
      offline_command(contribution, [arguments] { return run_contribute(*arguments); }));

  CLI::App* exported = circuits.add_subcommand(
      "export-key", "Write a proving key's verification key, as snarkjs does");
  exported->add_option("ZKEY", arguments->in, "the proving key")->required();
  exported->add_option("JSON", arguments->out, "file for the verification key")->required();
  commands.push_back(offline_command(exported, [arguments] { return run_export_key(*arguments); }));
}

}  // namespace vcp::cli
