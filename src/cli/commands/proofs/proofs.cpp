// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <optional>

#include "api/responses.hpp"
#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "key_argument.hpp"
#include "proofs/commitments.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/files.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxFileBytes = std::size_t{256} << 20;

struct ProofArguments : CommonArguments {
  KeyArgument key;
  std::string proof;
  std::optional<std::string> statement;
  std::string batch;
  std::vector<std::string> allowed;
  std::optional<std::string> commitment;
  std::string manifest;
};

/// Adds a verdict to an object, and returns the object's text.
std::string verdict_json(Json object, const zk::FileOutcome& outcome) {
  object["valid"] = outcome.valid;
  if (!outcome.valid) object["reason"] = outcome.reason;
  if (outcome.is_unreadable) object["unreadable"] = true;
  if (outcome.development_key) object["unsafe_development_key"] = true;
  if (outcome.signals_from_prover) object["signals_from_prover"] = true;
  return to_text(object);
}

/// Prints a verdict and returns its exit code, or 2 if printing fails, so that a lost verdict is
/// not mistaken for a different one.
Exit report_verdict(std::string_view text, bool valid) {
  if (const auto printed = print(text); !printed) return usage_error(printed.error().message);
  return valid ? Exit::success : Exit::failure;
}

Exit print_outcome(const zk::FileOutcome& outcome, bool as_json) {
  std::string line = outcome.valid ? "valid" : "invalid: " + outcome.reason;
  if (outcome.development_key) warn_of_development_key();
  if (as_json) line = verdict_json({}, outcome);
  return report_verdict(line + "\n", outcome.valid);
}

Exit print_outcomes(const std::vector<zk::FileOutcome>& outcomes, bool as_json) {
  bool all = true;
  std::string text;
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    all = all && outcomes[i].valid;
    if (outcomes[i].development_key) warn_of_development_key();
    if (as_json) {
      text += verdict_json({{"index", i}}, outcomes[i]) + '\n';
    } else if (!outcomes[i].valid) {
      const char* const verdict = outcomes[i].is_unreadable ? " is unreadable: " : " is invalid: ";
      text += "proof " + std::to_string(i) + verdict + outcomes[i].reason + "\n";
    }
  }
  if (!as_json && all) text += "all " + std::to_string(outcomes.size()) + " are valid\n";
  const Exit exit = report_verdict(text, all);
  return !all && std::ranges::all_of(outcomes, &zk::Outcome::is_unreadable) ? Exit::usage : exit;
}

using SharedVerifiers = std::shared_ptr<const zk::ReceiptVerifiers>;

Result<Exit> verify_many(const ProofArguments& arguments, std::string_view key,
                         const SharedVerifiers& verifiers) {
  VCP_TRY_ASSIGN(const auto proofs, read_file(arguments.batch, kMaxFileBytes));
  SystemRandom random;
  VCP_TRY_ASSIGN(const auto outcomes, zk::verify_batch_file(key, proofs, verifiers, random));
  if (const auto count = std::ranges::count_if(outcomes, &zk::FileOutcome::signals_from_prover)) {
    std::cerr << "vcp: note: the prover chose the inputs of " << count << " of " << outcomes.size()
              << " proofs. Give each its public_signals to check that they are the ones that you "
                 "expect\n";
  }
  return print_outcomes(outcomes, arguments.json);
}

Result<Exit> verify_one(const ProofArguments& arguments, std::string_view key,
                        const SharedVerifiers& verifiers) {
  std::optional<ExpectedCommitment> expected;
  if (arguments.commitment) {
    VCP_TRY_ASSIGN(auto given, ExpectedCommitment::read(*arguments.commitment, arguments.manifest));
    expected = std::move(given);
  }
  VCP_TRY_ASSIGN(const auto proof, read_file(arguments.proof, kMaxFileBytes));
  VCP_TRY_ASSIGN(const auto statement, read_file(arguments.statement.value(), kMaxFileBytes));
  auto outcome = zk::verify_files({.key = key, .proof = proof, .statement = statement}, verifiers);
  if (!outcome || !outcome->valid) {
    // A seal and a journal cannot be told apart by their content, so try the other order. Even if
    // that verifies, fail: the user would then read the public signals from the wrong file.
    const auto swapped =
        zk::verify_files({.key = key, .proof = statement, .statement = proof}, verifiers);
    if (swapped && swapped->valid) {
      return fail(Code::invalid, "PROOF and PUBLIC are swapped: " + *arguments.statement +
                                     " is the proof, and goes before " + arguments.proof);
    }
  }
  VCP_TRY(outcome);
  if (outcome->valid && expected) {
    outcome->reason = expected->find_flaw(statement);
    outcome->valid = outcome->reason.empty();
    if (outcome->valid) {
      std::cerr << "vcp: note: the key decides which program was proved, and is not compared with "
                   "the manifest. See \"Check someone else's key\" in circuits.md\n";
    }
  }
  return print_outcome({*outcome}, arguments.json);
}

/// Verifies a proof that contains its public signals.
Result<Exit> verify_alone(const ProofArguments& arguments, std::string_view key,
                          const SharedVerifiers& verifiers) {
  VCP_TRY_ASSIGN(const auto proof, read_file(arguments.proof, kMaxFileBytes));
  VCP_TRY_ASSIGN(const auto outcome,
                 zk::verify_files({.key = key, .proof = proof, .statement = {}}, verifiers));
  if (outcome.valid) {
    std::cerr << "vcp: note: the proof holds for the inputs in its own file. Give PUBLIC to check "
                 "that they are the ones that you expect\n";
  }
  return print_outcome({outcome, outcome.valid}, arguments.json);
}

Result<Exit> verify_proof(const ProofArguments& arguments) {
  const bool batch = !arguments.batch.empty();
  const bool is_alone = !batch && !arguments.statement && !arguments.commitment;
  if (batch != arguments.proof.empty() ||
      (!is_alone && batch != arguments.statement.value_or("").empty())) {
    return usage_error("give KEY PROOF PUBLIC, or KEY --batch FILE");
  }
  const auto verifiers = zk::ReceiptVerifiers::make(arguments.allowed);
  if (!verifiers) return usage_error(verifiers.error().message);
  const auto key = arguments.key.read(kMaxFileBytes);
  // A program can write any bytes, so its output may look like any other kind of file.
  const FileKind statement =
      key && is_zkvm_program(*key) ? FileKind::unknown : FileKind::public_signals;
  const FileArguments files{.inputs = {{"KEY", arguments.key.path, FileKind::verification_key},
                                       {"PROOF", arguments.proof, FileKind::proof},
                                       {"PUBLIC", arguments.statement.value_or(""), statement},
                                       {"--batch", arguments.batch, FileKind::batch},
                                       {"--manifest", arguments.manifest, FileKind::manifest}}};
  const auto verdict = files.run([&]() -> Result<Exit> {
    VCP_TRY(key);
    if (is_alone) return verify_alone(arguments, *key, *verifiers);
    return batch ? verify_many(arguments, *key, *verifiers)
                 : verify_one(arguments, *key, *verifiers);
  });
  return verdict ? *verdict : usage_error(verdict.error().message);
}

struct GetArguments : CommonArguments {
  std::string proof;
  std::string statement;
};

/// Prints the proof with which a task was accepted, or saves it as files for `vcp proofs verify`.
Result<Exit> get_proof(Session& session, const GetArguments& arguments) {
  VCP_TRY_ASSIGN(const auto task, fetch<TaskInfo>(session, "/tasks/" + arguments.id));
  if (task.proof_id.empty()) return fail(Code::not_found, "task " + arguments.id + " has no proof");
  if (task.unsafe_development_key) warn_of_development_key();
  const auto evidence = session.get("/proofs/" + task.proof_id);
  if (!evidence || (arguments.proof.empty() && arguments.statement.empty())) {
    return print_object(evidence, true);
  }
  json::Document parsed;
  VCP_TRY_ASSIGN(const auto proof, read(parsed, *evidence));
  Result<> written;
  if (!arguments.proof.empty()) {
    written = write_file(arguments.proof, text_at(proof, "proof"), 0666);
  }
  const std::string signals = text_at(proof, "public_signals");
  if (!written || arguments.statement.empty()) return to_exit(std::move(written));
  if (!signals.empty()) return to_exit(write_file(arguments.statement, signals, 0666));
  // A zkVM proof has no public signals: its statement is the task's output.
  return save(session, "/tasks/" + arguments.id + "/output", arguments.statement);
}

Result<Exit> run_get_proof(Session& session, const GetArguments& arguments) {
  const FileArguments files{
      .outputs = {{"--proof", arguments.proof, FileKind::proof},
                  {"--public", arguments.statement, FileKind::public_signals}}};
  return files.run([&session, &arguments] { return get_proof(session, arguments); });
}

void add_get(const Group& proofs) {
  auto arguments = std::make_shared<GetArguments>();
  CLI::App* verb = proofs.add({"get", "Print the proof with which a task was accepted", kId,
                               "--proof proof.json --public public.json"},
                              arguments, run_get_proof);
  add_path(*verb, "--proof", arguments->proof, "write the proof to this file instead");
  add_path(*verb, "--public", arguments->statement,
           "write the proved statement to this file instead");
}

}  // namespace

void add_proofs(const Group& root, const wasm::CompilerProgram& compiler) {
  const Group proofs =
      root.add_group("proofs", "Create and verify zero-knowledge proofs", {"TASK", "the task"});
  auto arguments = std::make_shared<ProofArguments>();
  CLI::App* verb = proofs.add(
      {"verify", "Verify a proof offline; exits with 0 if valid, 1 if invalid, 2 if unreadable",
       kJson, "verification_key.json proof.json public.json"},
      arguments, verify_proof);
  arguments->key.add_to(*verb, "KEY");
  verb->add_option("PROOF", arguments->proof, "the proof, or the seal of a receipt");
  add_text(*verb, "PUBLIC", arguments->statement,
           "the proof's public signals, public witness, journal or public values; optional for "
           "ZoKrates");
  CLI::Option* const batch =
      add_path(*verb, "--batch", arguments->batch, "JSON file with many proofs for this key");
  CLI::Option* const commitment =
      add_text(*verb, "--commitment", arguments->commitment,
               "accept the proof only if it has this commitment to the private arguments");
  CLI::Option* const manifest = verb->add_option(
      "--manifest", arguments->manifest,
      "NAME.json from vcp circuits compile, used only to locate the commitment. "
      "It is not compared with KEY: to check that they match, compile the module again "
      "and run vcp circuits verify-key and export-key");
  commitment->needs(manifest)->excludes(batch);
  manifest->type_name("FILE")->needs(commitment);
  verb->add_option("--allow-withdrawn", arguments->allowed,
                   "accept receipts of a withdrawn release, such as 'risc0 2.0'")
      ->option_text("RELEASE");
  add_get(proofs);
  add_commit(proofs);
  add_proving(proofs, compiler);
}

}  // namespace vcp::cli
