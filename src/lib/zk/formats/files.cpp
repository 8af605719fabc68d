// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/files.hpp"

#include <string>
#include <utility>

#include "circom.hpp"
#include "findings.hpp"
#include "proof_kinds.hpp"
#include "tools/gnark.hpp"
#include "unsupported.hpp"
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

/// Decodes a file in hexadecimal or base64. No binary key, proof or witness looks like either.
std::optional<std::string> decode_text_file(std::string_view file) {
  if (auto bytes = decode_hex_file(file)) return bytes;
  if (file.contains('\0')) return std::nullopt;
  std::string text(file);
  std::erase_if(text, is_white_space);
  return from_base64(text);
}

std::string bytes_of_file(std::string_view file) {
  return decode_text_file(file).value_or(std::string(file));
}

Result<KeyFile> read_binary_key_file(std::string_view key, const Verifiers& verifiers) {
  std::string tried;
  for (const Format format : {Format::gnark, Format::arkworks}) {
    std::string body = key_body(format, key);
    auto circuit = read_circuit_text(body, verifiers);
    if (circuit) return KeyFile{.circuit = std::move(*circuit), .body = std::move(body)};
    if (begins_as_gnark_key(key)) return fail(Code::invalid, "the key: " + circuit.error().message);
    tried += ", nor " + std::string(to_string(format)) + " (" + circuit.error().message + ")";
  }
  return fail(Code::invalid,
              "the key: " + name_unsupported_key(key).value_or("neither JSON" + tried));
}

Result<KeyFile> read_key_file(std::string_view key, const Verifiers& verifiers) {
  std::string converted;
  const std::string_view text = as_utf8(key, converted);
  if (!begins_with(text, '{')) return read_binary_key_file(bytes_of_file(key), verifiers);
  auto circuit = read_circuit_text(text, verifiers);
  if (circuit) return KeyFile{.circuit = std::move(*circuit), .body = std::string(text)};
  // One in 256 keys of arkworks begins with the byte of a brace.
  if (auto binary = read_binary_key_file(key, verifiers)) return binary;
  return in_file("the key", std::move(circuit.error()));
}

/// Converts a proof file to the JSON value of a request's `proof` member. Fails if the file is in
/// another format, or has a size that no proof of this circuit has.
Result<std::string> proof_member(const Circuit& circuit, std::string_view proof) {
  const Format format = circuit.format();
  const std::string bytes = bytes_of_file(proof);
  if (const auto other = find_other_format(format, bytes)) {
    return fail(Code::invalid, "the proof " + *other);
  }
  if (auto misfit = name_misfit(circuit, bytes)) return fail(Code::invalid, std::move(*misfit));
  std::string converted;
  if (format == Format::snarkjs || format == Format::zokrates)
    return std::string(as_utf8(proof, converted));
  if (!has_size_of_proof(format, bytes, circuit.commitments())) {
    return fail(Code::invalid,
                "the proof has " + std::to_string(bytes.size()) + " bytes, unlike any " +
                    std::string(to_string(format)) + " proof" +
                    (format == Format::gnark ? " for this key" : "") +
                    "; the file must hold its bytes, or those in hexadecimal or base64");
  }
  return "\"0x" + to_hex(bytes) + "\"";
}

Result<Presentation> present_receipt(const Circuit& circuit, const ProofFiles& files,
                                     std::string_view output) {
  VCP_TRY_ASSIGN(const auto seal, proof_member(circuit, files.proof));
  const std::string body = "{\"proof\":" + seal + "}";
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, document.parse(body));
  return read_presentation(circuit, object, "", output);
}

/// Verifies a receipt against the raw bytes of the output file. Tools print the output in
/// hexadecimal, and users often save that text instead. This mistake gets a specific error, so that
/// it does not look like an invalid receipt.
Result<Outcome> verify_receipt(const Circuit& circuit, const ProofFiles& files) {
  VCP_TRY_ASSIGN(const auto presentation, present_receipt(circuit, files, files.statement.value()));
  Outcome outcome = verify(presentation);
  const auto decoded = decode_hex_file(*files.statement);
  if (outcome.valid || !decoded) return outcome;
  const auto spelled = present_receipt(circuit, files, *decoded);
  if (!spelled || !verify(*spelled).valid) return outcome;
  return fail(Code::invalid, "the " + std::string(statement_member(circuit.format())) +
                                 ": the file has hexadecimal digits, but the receipt is valid for "
                                 "the decoded bytes; convert it with xxd -r -p FILE BYTES");
}

/// Writes the file of a statement as a member of a request.
Result<> write_statement(json::Writer& writer, Format format, std::string_view statement) {
  // A witness begins with a small big-endian count, and no text begins with two zero bytes.
  const std::string bytes = bytes_of_file(statement);
  if (format == Format::gnark && bytes.starts_with(std::string(2, '\0'))) {
    writer.member("public_witness", "0x" + to_hex(bytes));
    return {};
  }
  json::Document document;
  std::string converted;
  const auto signals = document.parse(as_utf8(statement, converted));
  if (!signals) return in_file("the public signals", signals.error());
  writer.key("public_signals").raw(signals->source());
  return {};
}

Result<Presentation> present_groth16(const Circuit& circuit, const ProofFiles& files) {
  VCP_TRY_ASSIGN(const auto proof, proof_member(circuit, files.proof));
  json::Document proof_document;
  const auto proof_json = proof_document.parse(proof);
  if (!proof_json) return in_file("the proof", proof_json.error());

  std::string body;
  json::Writer writer(body);
  writer.begin_object().key("proof").raw(proof_json->source());
  if (files.statement) VCP_TRY(write_statement(writer, circuit.format(), *files.statement));
  writer.end_object();
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, document.parse(body));
  return read_presentation(circuit, object);
}

Result<Presentation> present_from_batch(const Circuit& circuit, const json::Value& item) {
  VCP_TRY_ASSIGN(auto presentation, read_presentation(circuit, item));
  if (!has_signals_from_prover(circuit, item)) return presentation;
  // Signals under a misspelt name must not go unchecked.
  Findings findings;
  Members members(item, "", findings);
  static_cast<void>(members.required("proof"));
  members.reject_unknown();
  VCP_TRY(findings.shapes());
  return presentation;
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

Result<std::string> circuit_body_with_hash(std::string_view key, std::string_view hash_to_field) {
  VCP_TRY_ASSIGN(const auto file, read_key_file(key, ReceiptVerifiers::make().value()));
  if (file.circuit.format() != Format::gnark) {
    return fail(Code::invalid, "only gnark has a hash to the field, but the key is for " +
                                   std::string(to_string(file.circuit.format())));
  }
  json::Document document;
  VCP_TRY_ASSIGN(const auto given, document.parse(file.body));
  const std::string named = given.string_at("hash_to_field");
  if (!named.empty() && named != hash_to_field) {
    return fail(Code::invalid, "the key's file already names another hash to the field, " + named);
  }
  std::string body;
  json::Writer(body)
      .begin_object()
      .member("format", to_string(Format::gnark))
      .member("key", given.string_at("key"))
      .member("hash_to_field", hash_to_field)
      .end_object();
  return body;
}

bool is_secret_witness(std::string_view file) {
  const auto decoded = decode_text_file(file);
  const auto witness = view_gnark_witness(decoded ? *decoded : file);
  return witness && witness->secret_values > 0;
}

bool is_development_key(std::string_view key) {
  if (const auto zkey = read_zkey(key)) return is_development(zkey->verifying);
  const auto file = read_key_file(key, ReceiptVerifiers::make().value());
  return file && file->circuit.has_development_key();
}

Result<Outcome> verify_files(const ProofFiles& files, Verifiers verifiers) {
  VCP_TRY_ASSIGN(const auto key, read_key_file(files.key, verifiers));
  const Circuit& circuit = key.circuit;
  if (!files.statement && circuit.format() != Format::zokrates) {
    return fail(Code::invalid, "give KEY PROOF PUBLIC, or KEY --batch FILE");
  }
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

bool has_signals_from_prover(const Circuit& circuit, const json::Value& object) {
  return circuit.format() == Format::zokrates && !object.find("public_signals");
}

Result<std::vector<FileOutcome>> verify_batch_file(std::string_view key, std::string_view batch,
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
    auto one = present_from_batch(file.circuit, item.value);
    presentations.push_back(one ? std::move(*one) : Presentation::unreadable(one.error()));
  }
  const std::vector<Outcome> verdicts = verify_batch(presentations, random);
  std::vector<FileOutcome> outcomes;
  for (const json::Item& item : *proofs) {
    Outcome outcome = verdicts[outcomes.size()];
    outcome.development_key = file.circuit.has_development_key();
    const bool is_unchecked = outcome.valid && has_signals_from_prover(file.circuit, item.value);
    outcomes.push_back({std::move(outcome), is_unchecked});
  }
  return outcomes;
}

}  // namespace vcp::zk
