// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

Result<> check_manifest(const Circuit& circuit, const wasm2r1cs::ProvedFunction& function) {
  if (function.public_signals() != circuit.public_signals) {
    return fail(Code::invalid, "the manifest belongs to another circuit: its proofs have " +
                                   std::to_string(function.public_signals()) +
                                   " public signals, but the key is for " +
                                   std::to_string(circuit.public_signals));
  }
  if (circuit.witness_generator &&
      circuit.witness_generator->digest != function.witness_generator) {
    return fail(
        Code::invalid,
        "the manifest belongs to another circuit: it was made with a different witness generator");
  }
  return {};
}

}  // namespace

Result<Stored<Circuit>> PutCircuit::run(Transaction& transaction) const {
  if (const auto known = transaction.views.circuits.find(circuit.owner, circuit.digest)) {
    return Stored<Circuit>{.record = *known, .is_new = false};
  }
  VCP_TRY(transaction.views.may_store(circuit.owner, {circuit.digest, circuit.size}, 1));
  transaction.put_circuit(circuit);
  return Stored<Circuit>{.record = circuit, .is_new = true};
}

Result<bool> PutCircuitFile::run(Transaction& transaction) const {
  const auto known = transaction.views.circuits.find(owner, circuit);
  if (!known) return not_found("circuit");
  const std::optional<StoredFile>& current = *known.*member;
  if (current == file) return false;
  const bool is_key = member == &Circuit::proving_key;
  if (current && transaction.scheduler.uses_content(owner, current->digest)) {
    return fail(Code::conflict, std::string("unfinished tasks need the current ") +
                                    (is_key ? "proving key" : "witness generator"));
  }
  VCP_TRY(transaction.views.may_store(owner, file));
  Circuit changed = *known;
  changed.*member = file;
  if (is_key) changed.proving_mb = proving_mb;
  transaction.put_circuit(std::move(changed));
  return true;
}

Result<bool> PutManifest::run(Transaction& transaction) const {
  const auto known = transaction.views.circuits.find(owner, circuit);
  if (!known) return not_found("circuit");
  if (known->function == function) return false;
  VCP_TRY(check_manifest(*known, function));
  if (known->function && known->proving_key &&
      transaction.scheduler.uses_content(owner, known->proving_key->digest)) {
    return fail(Code::conflict, "unfinished tasks need the current manifest");
  }
  Circuit changed = *known;
  changed.function = function;
  transaction.put_circuit(std::move(changed));
  return true;
}

}  // namespace vcp::server
