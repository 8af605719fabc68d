// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/files.hpp"

#include <string>
#include <utility>

#include "circom.hpp"
#include "proof_kinds.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/verify.hpp"

namespace vcp::zk {
namespace {

using Verifiers = std::shared_ptr<const ReceiptVerifiers>;

bool begins_with(std::string_view text, char character) {
  return trim<is_white_space>(text).starts_with(character);
}

/// Prefixes the error message with the file that it refers to.
std::unexpected<Error> in_file(std::string_view file, Error error) {
  error.message = std::string(file) + ": " + error.message;
  return std::unexpected(std::move(error));
}

Result<Circuit> read_circuit_text(std::string_view text, Verifiers verifiers) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(text));
  return read_circuit(body, std::move(verifiers));
}

std::string key_body(Format format, std::string_view bytes) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object().member("format", to_string(format)).key("key").base64(bytes).end_object();
  return body;
}

/// A parsed key file and the equivalent request body.
struct KeyFile {
  Circuit circuit;
  std::string body;
};

Result<KeyFile> read_key_file(std::string_view key, const Verifiers& verifiers) {
  std::string converted;
  if (const std::string_view text = as_utf8(key, converted); begins_with(text, '{')) {
    auto circuit = read_circuit_text(text, verifiers);
    if (!circuit) return in_file("the key", std::move(circuit.error()));
    return KeyFile{.circuit = std::move(*circuit), .body = std::string(text)};
  }
  std::string tried;
  for (const Format format : {Format::gnark, Format::arkworks}) {
    std::string body = key_body(format, key);
    auto circuit = read_circuit_text(body, verifiers);
    if (circuit) return KeyFile{.circuit = std::move(*circuit), .body = std::move(body)};
    tried += ", nor " + std::string(to_string(format)) + " (" + circuit.error().message + ")";
  }
  return fail(Code::invalid, "the key: neither JSON" + tried);
}

/// Converts a proof file to the JSON value of a request's `proof` member. Fails if the file is in
/// another format, or has a size that no proof has.
Result<std::string> proof_member(Format format, std::string_view proof) {
  const std::string bytes = decode_hex_file(proof).value_or(std::string(proof));
  if (const auto other = find_other_format(format, bytes)) {
    return fail(Code::invalid, "the proof " + *other);
  }
  std::string converted;
  if (format == Format::snarkjs) return std::string(as_utf8(proof, converted));
  if (!has_size_of_proof(format, bytes)) {
    return fail(Code::invalid, "the proof has " + std::to_string(bytes.size()) +
                                   " bytes, unlike any " + std::string(to_string(format)) +
                                   " proof" +
                                   (format == Format::gnark ? " without commitments" : "") +
                                   "; the file must hold its bytes, or those in hexadecimal");
  }
  return "\"0x" + to_hex(bytes) + "\"";
}

Result<Presentation> present_receipt(const Circuit& circuit, const ProofFiles& files,
                                     std::string_view output) {
  VCP_TRY_ASSIGN(const auto seal, proof_member(circuit.format(), files.proof));
  const std::string body = "{\"proof\":" + seal + "}";
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, document.parse(body));
  return read_presentation(circuit, object, "", output);
}

/// Verifies a receipt against the raw bytes of the output file. Tools print the output in
/// hexadecimal, and users often save that text instead. This mistake gets a specific error, so that
/// it does not look like an invalid receipt.
Result<Outcome> verify_receipt(const Circuit& circuit, const ProofFiles& files) {
  VCP_TRY_ASSIGN(const auto presentation, present_receipt(circuit, files, files.statement));
  Outcome outcome = verify(presentation);
  const auto decoded = decode_hex_file(files.statement);
  if (outcome.valid || !decoded) return outcome;
  const auto spelled = present_receipt(circuit, files, *decoded);
  if (!spelled || !verify(*spelled).valid) return outcome;
  return fail(Code::invalid, "the " + std::string(statement_member(circuit.format())) +
                                 ": the file has hexadecimal digits, but the receipt is valid for "
                                 "the decoded bytes; convert it with xxd -r -p FILE BYTES");
}

Result<Presentation> present_groth16(const Circuit& circuit, const ProofFiles& files) {
  VCP_TRY_ASSIGN(const auto proof, proof_member(circuit.format(), files.proof));
  json::Document proof_document;
  json::Document signals_document;
  const auto proof_json = proof_document.parse(proof);
  if (!proof_json) return in_file("the proof", proof_json.error());
  std::string converted;
  const auto signals_json = signals_document.parse(as_utf8(files.statement, converted));
  if (!signals_json) return in_file("the public signals", signals_json.error());

  std::string body;
  json::Writer(body)
      .begin_object()
      .key("proof")
      .raw(proof_json->source())
      .key("public_signals")
      .raw(signals_json->source())
      .end_object();
  json::Document document;
  return read_presentation(circuit, document.parse(body).value());
}

/// Returns the array of proofs in a batch file.
Result<json::Value> find_proofs(const json::Value& batch) {
  const auto member = batch.find("proofs");
  const json::Value proofs = member ? *member : batch;
  if (!proofs.is(json::Kind::array)) {
    return fail_field(member ? "/proofs" : "", "must be an array of proofs");
  }
  return proofs;
}

}  // namespace

Result<std::string> circuit_body(std::string_view key, Verifiers verifiers) {
  VCP_TRY_ASSIGN(auto file, read_key_file(key, verifiers));
  return std::move(file.body);
}

bool is_development_key(std::string_view key) {
  if (const auto zkey = read_zkey(key)) return is_development(zkey->verifying);
  const auto file = read_key_file(key, ReceiptVerifiers::make().value());
  return file && file->circuit.has_development_key();
}

Result<Outcome> verify_files(const ProofFiles& files, Verifiers verifiers) {
  VCP_TRY_ASSIGN(const auto key, read_key_file(files.key, verifiers));
  const Circuit& circuit = key.circuit;
  if (is_receipt(circuit.format())) return verify_receipt(circuit, files);
  VCP_TRY_ASSIGN(const auto presentation, present_groth16(circuit, files));
  for (const std::string_view member : {"/proof/protocol:", "/proof/curve:"}) {
    // A proof of another kind is not a false one.
    if (presentation.flaw.starts_with(member)) return fail(Code::invalid, presentation.flaw);
  }
  Outcome outcome = verify(presentation);
  outcome.development_key = circuit.has_development_key();
  return outcome;
}

Result<std::vector<Outcome>> verify_batch_file(std::string_view key, std::string_view batch,
                                               Verifiers verifiers, Random& random) {
  VCP_TRY_ASSIGN(const auto file, read_key_file(key, verifiers));
  json::Document document;
  std::string converted;
  const auto json = document.parse(as_utf8(batch, converted));
  if (!json) return in_file("the batch", json.error());
  const auto proofs = find_proofs(*json);
  if (!proofs) return in_file("the batch", proofs.error());

  std::vector<Presentation> presentations;
  presentations.reserve(proofs->size());
  for (const json::Item& item : *proofs) {
    auto one = read_presentation(file.circuit, item.value);
    presentations.push_back(one ? std::move(*one) : Presentation::unreadable(one.error()));
  }
  std::vector<Outcome> outcomes = verify_batch(presentations, random);
  for (Outcome& outcome : outcomes) outcome.development_key = file.circuit.has_development_key();
  return outcomes;
}

}  // namespace vcp::zk
