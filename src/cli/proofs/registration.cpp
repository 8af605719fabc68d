// SPDX-License-Identifier: Apache-2.0
#include "registration.hpp"

#include <iostream>
#include <vector>

#include "api/responses.hpp"
#include "base/files/files.hpp"
#include "proving.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct CircuitUpload {
  std::string file;
  std::string route;
  const std::string* bytes;
  std::string_view media_type = "application/octet-stream";
  bool is_needed = true;
};

Result<> upload_in_order(Session& session, const std::vector<CircuitUpload>& uploads) {
  for (const CircuitUpload& upload : uploads) {
    if (!upload.is_needed) continue;
    auto given = session.put(upload.route, *upload.bytes, upload.media_type);
    if (!given) given.error().message.insert(0, upload.file + ": ");
    VCP_TRY(given);
  }
  return {};
}

Result<std::string> read_generator(const LocalCircuit& circuit) {
  const std::string path = circuit.name + ".witness.wasm";
  auto generator = read_file(path, kMaxProvingKeyBytes);
  if (!generator || sha256(*generator) == circuit.manifest.function.witness_generator) {
    return generator;
  }
  return fail(Code::invalid, path + " is not the witness generator that " + circuit.name +
                                 ".json was made with: run vcp circuits compile again");
}

/// Uploads the files of a registered circuit. `known` is the server's description of the circuit.
Result<> upload_circuit_files(Session& session, const LocalCircuit& circuit,
                              const CircuitInfo& known, const std::string& generator,
                              std::string_view signals) {
  const std::string route = "/circuits/" + client::percent_encode(known.circuit_id);
  const std::string& known_generator = known.witness_generator.sha256;
  const CircuitUpload key{
      .file = circuit.name + ".zkey",
      .route = route + "/proving-key",
      .bytes = &circuit.zkey,
      .is_needed = known.proving_key.sha256 != sha256(circuit.zkey).to_string()};
  CircuitUpload calculator{.file = circuit.name + ".witness.wasm",
                           .route = route + "/witness-generator",
                           .bytes = &generator,
                           .is_needed = known_generator != sha256(generator).to_string()};
  const CircuitUpload manifest{.file = circuit.name + ".json",
                               .route = route + "/manifest",
                               .bytes = &circuit.manifest.text,
                               .media_type = "application/json"};
  Result<> given = upload_in_order(session, {key, calculator, manifest});
  if (given || given.error().code != Code::invalid) return given;

  const bool has_others = !known_generator.empty() || known.function.has_value();
  if (!has_others || !calculator.is_needed) {
    const bool is_mismatch = cause_of(given.error()) == Cause::circuit_mismatch;
    if (is_mismatch) given.error().message += "\nvcp: " + wrong_key_advice(circuit.name);
    return given;
  }
  VCP_TRY_ASSIGN(const auto fits, can_prove(calculator.file, key.file, signals));
  if (!fits) return fail(Code::invalid, wrong_key_advice(circuit.name));
  calculator.route += "?replace=true";
  given = upload_in_order(session, {calculator, key, manifest});
  if (given) {
    std::cerr << "vcp: " << calculator.file << " and " << manifest.file
              << " replace the files that the server had for " << key.file << '\n';
  }
  return given;
}

}  // namespace

std::string wrong_key_advice(const std::string& name) {
  return name + ".zkey was made for another circuit, not for " + name + ".json and " + name +
         ".witness.wasm. Use the files that belong to it, or make a new key from " + name +
         ".r1cs with vcp circuits setup and contribute";
}

Result<std::string> register_circuit(Session& session, const LocalCircuit& circuit,
                                     std::string_view signals) {
  VCP_TRY_ASSIGN(const auto generator, read_generator(circuit));
  VCP_TRY_ASSIGN(const auto response, session.post("/circuits", circuit.key, "application/json"));
  VCP_TRY_ASSIGN(const auto known, parse_response<CircuitInfo>(response));
  VCP_TRY(upload_circuit_files(session, circuit, known, generator, signals));
  return known.circuit_id;
}

}  // namespace vcp::cli
