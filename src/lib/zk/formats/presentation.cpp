// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "circuit_state.hpp"
#include "findings.hpp"
#include "proof_kinds.hpp"
#include "tools/gnark.hpp"
#include "tools/snarkjs.hpp"
#include "tools/zokrates.hpp"
#include "unsupported.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/circuit.hpp"

namespace vcp::zk {
namespace {

using json::Value;

/// A program's output, decoded from hexadecimal if the text starts with 0x, and from base64
/// otherwise. The prover can choose any bytes, so only this decoding is authoritative. Because some
/// tools print hexadecimal without 0x, the other decoding is kept to give a better error message.
struct Output {
  std::string bytes;
  std::optional<std::string> alternative = {};
  const char* advice = "";
};

std::optional<Output> read_output(Members& members, std::string_view name, Findings& findings) {
  constexpr const char* kIsHex = "is hexadecimal: write 0x before the digits";
  const auto text = members.text(name);
  if (!text) return std::nullopt;
  const bool marked = text->starts_with("0x");
  auto hex = from_hex(std::string_view(*text).substr(marked ? 2 : 0));
  auto base64 = from_base64(*text);
  if (marked && hex) {
    return Output{.bytes = std::move(*hex),
                  .alternative = std::move(base64),
                  .advice =
                      "is base64 that looks like 0x and hexadecimal digits: write the bytes in "
                      "hexadecimal instead"};
  }
  if (base64 && hex) return Output{std::move(*base64), std::move(hex), kIsHex};
  if (base64) {
    auto spelled = decode_hex_file(*base64);
    return Output{std::move(*base64), std::move(spelled),
                  "is base64 of hexadecimal digits: send the bytes that they stand for"};
  }
  findings.shape(members.pointer(name),
                 hex ? kIsHex
                     : "must be base64 (the standard alphabet, padded), or 0x and hexadecimal "
                       "digits");
  return std::nullopt;
}

/// Reads the bytes of a proof or seal, unless they belong to another format.
std::optional<std::string> read_proof_bytes(Format format, Members& members, Findings& findings) {
  auto bytes = members.bytes("proof");
  auto other = bytes ? find_other_format(format, *bytes) : std::nullopt;
  if (!other) return bytes;
  findings.shape(members.pointer("proof"), std::move(*other));
  return std::nullopt;
}

Result<Presentation> read_zkvm(const ZkvmProgram& zkvm, Members& members, Findings& findings,
                               std::optional<std::string_view> known) {
  const std::string_view name = statement_member(zkvm.program.zkvm);
  const auto seal = read_proof_bytes(zkvm.program.zkvm, members, findings);
  const auto output = known ? std::nullopt : read_output(members, name, findings);
  VCP_TRY(findings.shapes());
  const auto present = [&](std::string_view bytes) {
    return read_receipt(*zkvm.verifiers, zkvm.program, seal.value(), bytes);
  };
  Presentation presentation = present(known ? *known : output.value().bytes);
  if (output && output->alternative) {
    presentation.alternative =
        std::make_shared<Presentation::Alternative>(Presentation::Alternative{
            present(*output->alternative), {members.pointer(name), output->advice}});
  }
  return presentation;
}

ExtendedProof read_binary_proof(const Circuit& circuit, Members& members, Findings& findings) {
  const auto bytes = read_proof_bytes(circuit.format(), members, findings);
  if (!bytes) return {};
  const auto proof = decode_proof(circuit.format(), *bytes, circuit.commitments());
  if (proof) return *proof;
  findings.flaw(members.pointer("proof"),
                name_misfit(circuit, *bytes).value_or(proof.error().message));
  return {};
}

std::vector<Fr> read_public_witness(std::size_t count, Members& members, Findings& findings) {
  const std::string pointer = members.pointer("public_witness");
  const auto bytes = members.bytes("public_witness");
  if (!bytes) return {};
  if (bytes->starts_with('{')) {
    findings.shape(pointer, kGnarkJsonWitness);
    return {};
  }
  const auto witness = view_gnark_witness(*bytes);
  if (!witness || witness->secret_values > 0) {
    findings.shape(pointer,
                   witness ? "has secret values: give only the result of gnark's witness.Public()"
                           : "is not a whole binary witness of gnark for BN254");
    return {};
  }
  findings.expect_signals(pointer, witness->public_values.size() / sizeof(Fr), count);
  std::vector<Fr> signals;
  while (findings.empty() && signals.size() < count) {
    const auto signal =
        Fr::from_be(witness->public_values.substr(signals.size() * sizeof(Fr), sizeof(Fr)));
    if (!signal) findings.flaw(pointer, "a value is not below r");
    signals.push_back(signal.value_or(Fr()));
  }
  return signals;
}

std::vector<Fr> read_statement(const Circuit& circuit, Members& members, Findings& findings) {
  const bool is_gnark = circuit.format() == Format::gnark;
  // A batch file may have both, because releases up to 0.5.0 ignore its witness.
  const bool is_witness =
      is_gnark && members.optional("public_witness") && !members.optional("public_signals");
  const std::string_view name = is_witness ? "public_witness" : "public_signals";
  const auto signals = members.required(name);
  if (!signals) return {};
  const std::string pointer = members.pointer(name);
  if (is_gnark && signals->is(json::Kind::object)) {
    findings.shape(pointer, kGnarkJsonWitness);
    return {};
  }
  if (is_witness) return read_public_witness(circuit.public_signals(), members, findings);
  if (circuit.format() == Format::zokrates && signals->source().contains("\"0x")) {
    return read_zokrates_inputs(*signals, pointer, findings);
  }
  return read_signals(*signals, pointer, circuit.public_signals(), findings);
}

/// A proof of ZoKrates contains its signals. Any that are given beside it must be the same.
ZokratesProof read_with_inputs(const Circuit& circuit, Members& members, Findings& findings) {
  const auto json = members.required("proof");
  if (!json) return {};
  ZokratesProof file = read_zokrates_proof(*json, members.pointer("proof"), findings);
  const std::string inputs = members.pointer("proof") + "/inputs";
  findings.expect_signals(inputs, file.inputs.size(), circuit.public_signals());
  if (members.optional("public_signals") &&
      read_statement(circuit, members, findings) != file.inputs) {
    findings.flaw(inputs, "the proof is for other public signals than the given ones");
  }
  return file;
}

Result<Presentation> read_groth16(const Circuit& circuit, Members& members, Findings& findings) {
  const Circuit::State& key = circuit.state();
  ExtendedProof proof;
  std::vector<Fr> signals;
  if (key.format == Format::zokrates) {
    ZokratesProof file = read_with_inputs(circuit, members, findings);
    proof.plain = file.proof;
    signals = std::move(file.inputs);
  } else {
    if (key.format != Format::snarkjs) {
      proof = read_binary_proof(circuit, members, findings);
    } else if (const auto json = members.required("proof")) {
      proof.plain = read_snarkjs_proof(*json, members.pointer("proof"), findings);
    }
    signals = read_statement(circuit, members, findings);
  }
  VCP_TRY(findings.shapes());
  Presentation presentation{.key = std::get<PreparedKey>(key.proves),
                            .proof = proof.plain,
                            .signals = std::move(signals),
                            .flaw = findings.first_flaw()};
  if (findings.empty() && !key.commitments.empty()) {
    presentation.committed =
        std::make_shared<const Presentation::Committed>(Presentation::Committed{
            .circuit = circuit,
            .commitments = proof.commitments,
            .hashed = hash_commitments(key.commitments, key.hash, proof.commitments,
                                       presentation.signals)});
  }
  return presentation;
}

}  // namespace

Presentation Presentation::unreadable(const Error& error) {
  return {.key = std::nullopt,
          .proof = {},
          .signals = {},
          .flaw = error.message,
          .is_unreadable = true};
}

Result<Presentation> read_presentation(const Circuit& circuit, const Value& object,
                                       const std::string& pointer,
                                       std::optional<std::string_view> output) {
  Findings findings;
  Members members(object, pointer, findings);
  if (is_gnark_json_proof(object.find("proof").value_or(object))) {
    findings.shape(members.pointer("proof"), kGnarkJsonProof);
  }
  VCP_TRY(findings.shapes());
  const Circuit::State& state = circuit.state();
  if (const auto* zkvm = std::get_if<ZkvmProgram>(&state.proves)) {
    return read_zkvm(*zkvm, members, findings, output);
  }
  return read_groth16(circuit, members, findings);
}

}  // namespace vcp::zk
