// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Adds a circuit or replaces its files.
void put_circuit(Transaction& transaction, Circuit circuit) {
  using File = std::optional<StoredFile>;
  const auto exchange = [&](const File& before, const File& after) {
    if (before == after) return;
    if (after) transaction.refer(circuit.owner, after->digest, after->size);
    if (before) transaction.release(circuit.owner, before->digest);
  };
  const auto known = transaction.views.circuits.find(circuit.owner, circuit.digest);
  if (!known) transaction.refer(circuit.owner, circuit.digest, circuit.size);
  exchange(known ? known->proving_key : std::nullopt, circuit.proving_key);
  exchange(known ? known->witness_generator : std::nullopt, circuit.witness_generator);
  transaction.batch.put(store::Table::circuits, owned_key(circuit.owner, circuit.digest.view()),
                        encode(circuit));
  transaction.views.circuits.put(std::move(circuit));
}

Result<> check_manifest(const Circuit& circuit, const wasm2r1cs::ProvedFunction& function) {
  if (function.public_signals() != circuit.public_signals) {
    return fail(Code::invalid, Cause::circuit_mismatch,
                "the manifest belongs to another circuit: its proofs have " +
                    std::to_string(function.public_signals()) +
                    " public signals, but the key is for " +
                    std::to_string(circuit.public_signals));
  }
  if (circuit.witness_generator &&
      circuit.witness_generator->digest != function.witness_generator) {
    return fail(
        Code::invalid, Cause::circuit_mismatch,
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
  put_circuit(transaction, circuit);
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
  put_circuit(transaction, std::move(changed));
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
  put_circuit(transaction, std::move(changed));
  return true;
}

}  // namespace vcp::server
