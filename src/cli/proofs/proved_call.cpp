// SPDX-License-Identifier: Apache-2.0
#include "proved_call.hpp"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string_view>
#include <system_error>
#include <vector>

#include "api/print.hpp"
#include "base/files/files.hpp"
#include "base/files/secret_files.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "registration.hpp"
#include "salts.hpp"
#include "tasks/advice.hpp"
#include "tasks/waiting.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/model/protocol/node.hpp"
#include "vcp/wasm2r1cs/call.hpp"
#include "vcp/zk/files.hpp"
#include "vcp/zk/setup.hpp"
#include "vcp/zk/verify.hpp"

namespace vcp::cli {

namespace {

using zk::Fr;

/// Submits a task, and returns it once it has completed.
Result<TaskInfo> run_proved(Session& session, const std::string& body, const std::string& name) {
  VCP_TRY_ASSIGN(const auto made, session.post("/tasks", body, "application/json"));
  VCP_TRY_ASSIGN(const auto ended, wait_for_end(session, made));
  const TaskInfo& task = ended.info;
  if (is_completed(task)) return task;
  std::string detail = task.failure.detail;
  // A compiled generator never produces a witness that its circuit rejects, so the key is wrong.
  if (failed_with(task, FailureCause::unsatisfied_circuit)) {
    detail += "\nvcp: " + wrong_key_advice(name);
  }
  return fail(Code::invalid, "task " + task.task_id + " " + task.status + ": " + detail);
}

/// Fetches the salt of the task's commitment. Returns zero if there are no private arguments.
Result<Fr> fetch_salt(Session& session, const wasm2r1cs::ProvedFunction& function,
                      const std::string& task_id) {
  if (function.private_arguments.empty()) return Fr();
  VCP_TRY_ASSIGN(const auto opening, session.get("/tasks/" + task_id + "/opening"));
  VCP_TRY_ASSIGN(const auto digits, string_member(opening, "salt"));
  const auto salt = Fr::from_decimal(digits);
  if (!salt) return fail(Code::malformed, "the server's response has no salt");
  return *salt;
}

/// Verifies the proof locally, without trusting the server, and checks its public signals.
Result<> check_proof(const std::string& key, const json::Value& proof,
                     const std::vector<Fr>& expected) {
  const auto signals = proof.find("public_signals");
  const auto points = proof.find("proof");
  if (!signals || !points) return fail(Code::malformed, "the server's response has no proof");
  VCP_TRY_ASSIGN(auto verifiers, zk::ReceiptVerifiers::make());
  VCP_TRY_ASSIGN(
      const auto outcome,
      zk::verify_files({.key = key, .proof = points->source(), .statement = signals->source()},
                       std::move(verifiers)));
  if (!outcome.valid) return fail(Code::invalid, "the proof is invalid: " + outcome.reason);
  std::vector<std::string> found;
  for (const auto& item : *signals) found.push_back(item.value.as_string().value_or(""));
  if (std::ranges::equal(found, expected, {}, {}, &Fr::to_decimal)) return {};
  return fail(Code::invalid, "the proof does not match the task's arguments or results");
}

Result<> save_files(const std::string& name, const std::string& key, const json::Value& proof,
                    const std::string& inputs) {
  return write_keeping_salt(
      name, {.ending = ".inputs.json", .bytes = inputs},
      {{.ending = ".key.json", .bytes = key},
       {.ending = ".proof.json", .bytes = proof.find("proof")->source()},
       {.ending = ".public.json", .bytes = proof.find("public_signals")->source()}});
}

/// Rejects a circuit name with a file extension, and input files that the results would overwrite.
Result<> check_circuit_name(const std::string& name, const std::string& input,
                            const std::string& salt_file) {
  std::error_code ignored;
  for (const std::string_view ending : {".zkey", ".json", ".r1cs", ".witness.wasm", ".wasm"}) {
    if (!name.ends_with(ending) || std::filesystem::exists(name + ".json", ignored)) continue;
    return fail(Code::invalid,
                "--prove takes the name of the circuit's files without an extension: " +
                    name.substr(0, name.size() - ending.size()));
  }
  for (const char* const ending : {".inputs.json", ".key.json", ".proof.json", ".public.json"}) {
    const std::string output = name + ending;
    if (std::filesystem::equivalent(input, output, ignored)) {
      return fail(Code::invalid, "--prove would overwrite the input, " + input + ": rename it");
    }
    // The new NAME.inputs.json has the same salt.
    if (!output.ends_with(".inputs.json") &&
        std::filesystem::equivalent(salt_file, output, ignored)) {
      return fail(Code::invalid, "--prove would overwrite the salt, " + salt_file + ": rename it");
    }
  }
  return {};
}

/// Returns the salt that the user gave for the call, or nullopt if the server should pick one.
Result<std::optional<Fr>> choose_salt(const SaltArguments& arguments,
                                      const wasm2r1cs::ProvedFunction& function,
                                      const wasm2r1cs::Call& call) {
  VCP_TRY_ASSIGN(const auto given, read_given_salt(arguments, function));
  if (!given) return std::nullopt;
  VCP_TRY_ASSIGN(const auto salt, check_salt(*given, function, call));
  if (given->is_bare()) {
    print_warning(given->source +
                  " cannot be checked. It must be the secret salt, not the "
                  "public commitment, which will be " +
                  call.commitment(salt).value().to_decimal());
  }
  return salt;
}

/// Returns all input signals of a call, as a witness generator reads them.
std::string all_signals(const wasm2r1cs::ProvedFunction& function, const wasm2r1cs::Call& call,
                        const std::string& input, const Fr& salt) {
  protocol::ProofOrder order{.signals = call.signals(salt)};
  if (function.takes_bytes) order.input_bytes = function.input_bytes;
  return protocol::input_signals(order, input);
}

/// A call to be proved, with the data needed to check its proof.
struct CallToProve {
  const std::string& name;
  const wasm2r1cs::ProvedFunction& function;
  const wasm2r1cs::Call& call;
  const std::string& input;
  const std::string& key;
  std::optional<Fr> salt;  ///< nullopt if the server picks it
};

/// Checks the proof of a completed task, saves the files, and prints the output.
Result<Exit> deliver_proved(Session& session, const CallToProve& asked, const TaskInfo& task) {
  VCP_TRY_ASSIGN(const std::string output, output_of(task));
  VCP_TRY_ASSIGN(const Fr salt,
                 asked.salt ? *asked.salt : fetch_salt(session, asked.function, task.task_id));
  VCP_TRY_ASSIGN(const auto expected,
                 asked.call.public_signals(asked.call.commitment(salt), output));

  VCP_TRY_ASSIGN(const auto response,
                 session.get("/proofs/" + client::percent_encode(task.proof_id)));
  json::Document document;
  VCP_TRY_ASSIGN(const auto proof, read(document, response));
  VCP_TRY(check_proof(asked.key, proof, expected));
  const std::string inputs = all_signals(asked.function, asked.call, asked.input, salt);
  VCP_TRY(save_files(asked.name, asked.key, proof, inputs));
  std::cerr << "vcp: proved by task " << plain_text(task.task_id) << '\n';
  return print(asked.function.takes_bytes ? output : output + "\n");
}

}  // namespace

Result<Exit> submit_proved(Session& session, Submission submission, const std::string& module_id,
                           const Input& input, const std::string& name, const SaltArguments& salt) {
  VCP_TRY(check_circuit_name(name, submission.input, salt.file.value_or("")));
  VCP_TRY_ASSIGN(const auto manifest, read_manifest_file(name + ".json"));
  const wasm2r1cs::ProvedFunction& function = manifest.function;
  if (!input.blob_id.empty()) return fail(Code::invalid, "the input is too long to be proved");
  const std::string bytes = input.bytes.value_or(submission.inputs);
  VCP_TRY_ASSIGN(const auto call, wasm2r1cs::Call::read(function, submission.args, bytes));
  VCP_TRY_ASSIGN(const auto given, choose_salt(salt, function, call));
  VCP_TRY_ASSIGN(const auto zkey, read_file(name + ".zkey", kMaxProvingKeyBytes));
  const auto key = zk::export_key(zkey);
  if (!key) return fail(key.error().code, name + ".zkey: " + key.error().message);
  if (zk::is_development_key(zkey)) warn_of_development_key();
  VCP_TRY_ASSIGN(
      const auto circuit,
      register_circuit(session, {.name = name, .manifest = manifest, .zkey = zkey, .key = *key},
                       all_signals(function, call, bytes, Fr())));

  submission.proved_under = circuit;
  submission.keeps_private = !function.private_arguments.empty();
  if (given) submission.salt = given->to_decimal();
  VCP_TRY_ASSIGN(const auto task,
                 run_proved(session, submission_body(submission, module_id, input), name));
  const CallToProve asked{
      .name = name, .function = function, .call = call, .input = bytes, .key = *key, .salt = given};
  return deliver_proved(session, asked, task);
}

}  // namespace vcp::cli
