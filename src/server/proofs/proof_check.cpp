// SPDX-License-Identifier: Apache-2.0
#include "proof_check.hpp"

#include <algorithm>

#include "binding.hpp"
#include "records/payload.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/call.hpp"

namespace vcp::server {
namespace {

using Flaw = std::optional<std::string>;

BoundRun run_of(const model::Task& task, std::string_view output) {
  const model::Payload& input = task.spec->input;
  return {.module = task.spec->module,
          .input = input.content ? *input.content : sha256(input.bytes),
          .task = sha256(task.id.to_string()),
          .output = output};
}

/// Returns whether a call's results are formatted exactly as the sandbox writes them. A proof
/// covers only the numbers, but the receipt and the submitter rely on the bytes.
bool is_canonical_output(std::string_view output) {
  json::Document document;
  const auto results = document.parse(output);
  if (!results) return false;
  std::string plain;
  json::Writer writer(plain);
  writer.begin_array();
  for (const json::Item& item : *results) writer.number(item.value.as_int64().value_or(0));
  writer.end_array();
  return plain == output;
}

/// Returns why `signals` do not match the task's call and `output`, or nothing if they match.
Result<Flaw> find_call_mismatch(const model::TaskSpec& spec, std::string_view output,
                                std::span<const zk::Fr> signals, const ProofCheck& check) {
  const model::ProofRequirement& demand = *spec.verification.proof;
  const auto record = check.circuits.find(spec.owner, demand.circuit);
  if (!record || !record->function) {
    return fail(Code::internal, "the task's circuit does not declare its function");
  }
  VCP_TRY_ASSIGN(const auto input, read_payload(spec.input, check.files));
  const std::string& args = spec.is_private() ? demand.call->private_args : spec.args;
  VCP_TRY_ASSIGN(const auto call, wasm2r1cs::Call::read(*record->function, args, input));
  const auto expected = call.public_signals(zk::Fr::from_decimal(demand.call->commitment), output);
  if (!expected) return Flaw(expected.error().message);
  if (!std::ranges::equal(*expected, signals)) {
    return Flaw("the proof does not match the task's arguments or results");
  }
  if (!record->function->takes_bytes && !is_canonical_output(output)) {
    return Flaw("the output is not formatted the way the sandbox writes the proved results");
  }
  return Flaw();
}

}  // namespace

Result<Flaw> find_flaw(const model::Task& task, const model::TaskResult& answer,
                       const ProofCheck& check) {
  if (!answer.proof) return Flaw("the result has no proof");
  if (answer.exit_code != 0) {
    return Flaw("a proved run must exit with 0, not with " + std::to_string(answer.exit_code));
  }
  const model::ProofRequirement& demand = *task.spec->verification.proof;
  VCP_TRY_ASSIGN(const auto circuit, check.proofs.load(demand.circuit));
  VCP_TRY_ASSIGN(const auto text, read_payload(answer.proof->document, check.files));
  VCP_TRY_ASSIGN(const auto output, read_payload(answer.output, check.files));

  json::Document document;
  const auto sent = document.parse(text);
  if (!sent) return Flaw(sent.error().message);
  const auto statement =
      zk::is_receipt(circuit.format()) ? std::optional<std::string_view>(output) : std::nullopt;
  const auto presentation = zk::read_presentation(circuit, *sent, "", statement);
  if (!presentation) return Flaw(presentation.error().message);
  // A proof of ZoKrates could do without them, but those who fetch the proof rely on the member.
  if (!statement && !sent->find("public_signals")) return Flaw("/public_signals: missing");
  // Check the signals first, because comparing is cheaper than computing pairings.
  if (presentation->flaw.empty() && demand.call) {
    auto other = find_call_mismatch(*task.spec, output, presentation->signals, check);
    if (!other || *other) return other;
  } else if (presentation->flaw.empty() && !statement) {
    if (auto unbound = find_unbound(demand.bind, presentation->signals, run_of(task, output))) {
      return unbound;
    }
  }
  const CheckedProof checked = check.proofs.verify(*presentation);
  return checked.outcome.valid ? Flaw() : Flaw(checked.outcome.reason);
}

}  // namespace vcp::server
