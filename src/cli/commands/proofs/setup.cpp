// SPDX-License-Identifier: Apache-2.0
// Creates and checks circuit keys on the local machine, in the formats of circom and snarkjs.

#include "vcp/zk/setup.hpp"

#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string>
#include <system_error>

#include "base/files/file_kinds.hpp"
#include "base/files/output_file.hpp"
#include "base/files/secret_files.hpp"
#include "base/json/text.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/plain_text.hpp"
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

void add_threads(CLI::App& verb, unsigned& threads) {
  add_bounded(verb, "--threads", threads, 1U, 1024U, "maximum number of threads");
}

struct VerifyKeyArguments : CommonArguments {
  std::string r1cs;
  std::string zkey;
  std::string ptau;
  unsigned threads = usable_processors();
};

std::string key_report_json(const zk::KeyReport& report) {
  if (!report.flaw.empty()) return to_text({{"valid", false}, {"reason", report.flaw}}) + "\n";
  Json contributions = Json::array();
  for (const zk::CheckedContribution& each : report.contributions) {
    Json item{{"name", plain_text(each.name)}, {"hash", to_hex(each.hash)}};
    if (each.beacon) {
      item["beacon"] = to_hex(each.beacon->value);
      item["log_iterations"] = each.beacon->log_iterations;
    }
    contributions.push_back(std::move(item));
  }
  const Json hash = report.circuit_hash.empty() ? Json() : Json(to_hex(report.circuit_hash));
  return to_text({{"valid", true}, {"circuit_hash", hash}, {"contributions", contributions}}) +
         "\n";
}

std::string key_report_text(const zk::KeyReport& report) {
  if (!report.flaw.empty()) return "invalid: " + report.flaw + "\n";
  std::string text =
      "valid: the key follows from this circuit, these powers of tau and its contributions\n";
  text += "circuit hash: ";
  text += report.circuit_hash.empty() ? "not compared, because that needs larger powers of tau"
                                      : to_hex(report.circuit_hash);
  std::size_t number = 0;
  for (const zk::CheckedContribution& each : report.contributions) {
    text += "\ncontribution " + std::to_string(++number) + ": " + to_hex(each.hash);
    if (each.beacon) {
      text += " (beacon " + to_hex(each.beacon->value) + ", hashed 2^" +
              std::to_string(each.beacon->log_iterations) + " times)";
    }
    if (!each.name.empty()) text += " \"" + plain_text(each.name) + "\"";
  }
  return text + "\n";
}

Result<Exit> verify_key_files(const VerifyKeyArguments& arguments) {
  VCP_TRY_ASSIGN(const auto r1cs, MappedFile::open(arguments.r1cs));
  VCP_TRY_ASSIGN(const auto zkey, MappedFile::open(arguments.zkey));
  VCP_TRY_ASSIGN(const auto ptau, MappedFile::open(arguments.ptau));
  const zk::KeyFiles files{.r1cs = r1cs.bytes(), .ptau = ptau.bytes(), .zkey = zkey.bytes()};
  SystemRandom random;
  VCP_TRY_ASSIGN(const auto report, zk::verify_key(files, arguments.threads, random));
  VCP_TRY(print(arguments.json ? key_report_json(report) : key_report_text(report)));
  if (!report.flaw.empty()) return Exit::failure;
  std::cerr
      << "vcp: note: this does not show who made the powers of tau or the contributions, that "
         "they discarded their secrets, or that the circuit is right. Names are not checked: "
         "compare the hashes with those that the contributors published\n";
  return Exit::success;
}

Result<Exit> run_verify_key(const VerifyKeyArguments& arguments) {
  const FileArguments files{.inputs = {{"R1CS", arguments.r1cs, FileKind::r1cs},
                                       {"ZKEY", arguments.zkey, FileKind::zkey},
                                       {"--ptau", arguments.ptau, FileKind::ptau}}};
  const auto verdict = files.run([&arguments] { return verify_key_files(arguments); });
  return verdict ? *verdict : usage_error(verdict.error().message);
}

void add_verify_key(const Group& circuits) {
  auto arguments = std::make_shared<VerifyKeyArguments>();
  CLI::App* verb = circuits.add(
      {"verify-key",
       "Check a key against its circuit and powers of tau; exits with 0 if valid, 1 if invalid or "
       "unsafe, 2 if unreadable",
       kJson, "score.r1cs score.zkey --ptau powers.ptau"},
      arguments, run_verify_key);
  verb->add_option("R1CS", arguments->r1cs, "the circuit, which you compiled yourself")->required();
  verb->add_option("ZKEY", arguments->zkey, "the proving key")->required();
  add_path(*verb, "--ptau", arguments->ptau,
           "the key's powers of tau, from a source that you trust")
      ->required();
  add_threads(*verb, arguments->threads);
}

}  // namespace

void add_setup(const Group& circuits) {
  auto arguments = std::make_shared<SetupArguments>();

  CLI::App* verb = circuits.add(
      {"setup", "Create a circuit's initial proving key and print its hash, without a server",
       kPlain, "score.r1cs first.zkey --ptau powers.ptau"},
      arguments, run_set_up);
  verb->add_option("R1CS", arguments->in, "the .r1cs from circom")->required();
  verb->add_option("ZKEY", arguments->out,
                   "file for the key; one from --ptau needs a contribution before it can be used")
      ->required();
  CLI::Option* const ptau = add_path(*verb, "--ptau", arguments->ptau,
                                     "powers of tau from snarkjs, prepared for phase 2");
  verb->add_flag(
          "--development", arguments->development,
          "make a finished but unsafe key without powers of tau: anyone can forge its proofs")
      ->excludes(ptau);
  add_threads(*verb, arguments->threads);

  CLI::App* contribution = circuits.add(
      {"contribute", "Contribute a secret to a proving key and print the contribution's hash",
       kPlain, "first.zkey score.zkey --name Ada"},
      arguments, run_contribute);
  contribution->add_option("IN", arguments->in, "the current .zkey")->required();
  contribution->add_option("OUT", arguments->out, "file for the new .zkey")->required();
  contribution->add_option("--name", arguments->name, "name of the contributor, which is public");
  add_threads(*contribution, arguments->threads);

  CLI::App* exported =
      circuits.add({"export-key", "Write a proving key's verification key, as snarkjs does", kPlain,
                    "score.zkey verification_key.json"},
                   arguments, run_export_key);
  exported->add_option("ZKEY", arguments->in, "the proving key")->required();
  exported->add_option("JSON", arguments->out, "file for the verification key")->required();
  add_verify_key(circuits);
}

}  // namespace vcp::cli
