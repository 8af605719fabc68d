// SPDX-License-Identifier: Apache-2.0
#include "requirement.hpp"

#include <optional>
#include <utility>

namespace vcp::server {

namespace {

std::optional<model::ProvingFiles> proving_files(const Circuit& circuit) {
  if (!circuit.proving_key || !circuit.witness_generator) return std::nullopt;
  return model::ProvingFiles{.proving_key = circuit.proving_key->digest,
                             .witness_generator = circuit.witness_generator->digest,
                             .memory_mb = circuit.proving_mb};
}

}  // namespace

Result<> resolve_proof(const Views& views, const std::string& owner, model::TaskSpec& spec) {
  if (!spec.verification.proof) return {};
  model::ProofRequirement demand = *spec.verification.proof;
  const bool proves = spec.type == model::TaskType::zk_proof;
  const auto circuit = views.circuits.find(owner, demand.circuit);
  if (!circuit) {
    return fail_field(proves ? "/circuit_id" : "/verification/circuit_id",
                      "there is no such circuit");
  }
  demand.files = proving_files(*circuit);
  demand.development_key = circuit->development_key;
  if (proves) {
    if (!demand.files) {
      return fail_field("/circuit_id",
                        "the circuit lacks its proving key or its witness generator");
    }
    spec.module = demand.files->witness_generator;
    if (demand.bind.empty()) demand.bind.assign(circuit->public_signals, "any");
  }
  const std::size_t entries = demand.bind.size();
  spec.verification.proof = std::move(demand);
  if (is_receipt(circuit->format)) {
    if (entries == 0) return {};
    return fail_field("/verification/bind",
                      "must be empty, because a zkVM receipt is bound by its output");
  }
  if (entries == circuit->public_signals || find_function(*circuit, spec)) return {};
  return fail_field(
      "/verification/bind",
      "must have an entry for each public signal: the circuit has " +
          std::to_string(circuit->public_signals) + ", but there are " + std::to_string(entries) +
          (entries == 0 ? "; no entries are needed once the circuit has a manifest" : ""));
}

const wasm2r1cs::ProvedFunction* find_function(const Circuit& circuit,
                                               const model::TaskSpec& spec) {
  const auto& demand = spec.verification.proof;
  const bool ties_itself = demand && demand->bind.empty() && spec.type != model::TaskType::zk_proof;
  return ties_itself && circuit.function ? &*circuit.function : nullptr;
}

}  // namespace vcp::server
