// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include "binary.hpp"
#include "circuit_state.hpp"
#include "findings.hpp"
#include "proof_kinds.hpp"
#include "snarkjs.hpp"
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

Proof read_binary_proof(Format format, Members& members, Findings& findings) {
  const auto bytes = read_proof_bytes(format, members, findings);
  if (!bytes) return {};
  const auto proof =
      format == Format::gnark ? read_gnark_proof(*bytes) : read_arkworks_proof(*bytes);
  if (!proof) findings.flaw(members.pointer("proof"), proof.error().message);
  return proof.value_or(Proof{});
}

Result<Presentation> read_groth16(const PreparedKey& key, Format format, Members& members,
                                  Findings& findings) {
  Presentation presentation{.key = key, .proof = {}, .signals = {}, .flaw = {}};
  if (format != Format::snarkjs) {
    presentation.proof = read_binary_proof(format, members, findings);
  } else if (const auto proof = members.required("proof")) {
    presentation.proof = read_snarkjs_proof(*proof, members.pointer("proof"), findings);
  }
  if (const auto signals = members.required("public_signals")) {
    presentation.signals =
        read_signals(*signals, members.pointer("public_signals"), key.public_signals(), findings);
  }
  VCP_TRY(findings.shapes());
  presentation.flaw = findings.first_flaw();
  return presentation;
}

Outcome outcome_of(Verdict verdict) {
  if (verdict == Verdict::valid) return {.valid = true, .reason = {}};
  return {.valid = false, .reason = std::string(to_string(verdict))};
}

bool is_flawed(const Presentation& presentation) { return !presentation.flaw.empty(); }

/// Adds advice to the outcome of an invalid receipt if it verifies under the other decoding.
Outcome explain(const Presentation& presentation, Outcome outcome) {
  if (outcome.valid || !presentation.alternative) return outcome;
  const auto& [other, advice] = *presentation.alternative;
  if (!verify(other).valid) return outcome;
  return {.valid = false, .reason = advice.pointer + ": " + advice.detail, .misread = advice};
}

/// The presentations that have no flaw and share one key.
struct KeyGroup {
  PreparedKey key;
  std::vector<std::size_t> members;
  std::vector<Claim> claims;
};

std::vector<KeyGroup> group_by_key(std::span<const Presentation> presentations) {
  std::vector<KeyGroup> groups;
  for (std::size_t i = 0; i < presentations.size(); ++i) {
    if (is_flawed(presentations[i])) continue;
    const PreparedKey& key = *presentations[i].key;
    auto group = std::ranges::find_if(
        groups, [&](const KeyGroup& known) { return &known.key.verifier() == &key.verifier(); });
    if (group == groups.end()) {
      group = groups.insert(group, KeyGroup{.key = key, .members = {}, .claims = {}});
    }
    group->members.push_back(i);
    group->claims.push_back({&presentations[i].proof, presentations[i].signals});
  }
  return groups;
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
  VCP_TRY(findings.shapes());
  const Circuit::State& state = circuit.state();
  if (const auto* zkvm = std::get_if<ZkvmProgram>(&state.proves)) {
    return read_zkvm(*zkvm, members, findings, output);
  }
  return read_groth16(std::get<PreparedKey>(state.proves), state.format, members, findings);
}

Outcome verify(const Presentation& presentation) {
  if (is_flawed(presentation)) return {.valid = false, .reason = presentation.flaw};
  const Verdict verdict = verify(*presentation.key, presentation.proof, presentation.signals);
  return explain(presentation, outcome_of(verdict));
}

std::vector<Outcome> verify_batch(std::span<const Presentation> presentations, Random& random) {
  std::vector<Outcome> outcomes(presentations.size());
  for (std::size_t i = 0; i < presentations.size(); ++i) {
    outcomes[i].reason = presentations[i].flaw;
    outcomes[i].is_unreadable = presentations[i].is_unreadable;
  }
  for (const KeyGroup& group : group_by_key(presentations)) {
    const auto verdicts = verify_batch(group.key, group.claims, random);
    for (std::size_t i = 0; i < verdicts.size(); ++i) {
      const std::size_t at = group.members[i];
      outcomes[at] = explain(presentations[at], outcome_of(verdicts[i]));
    }
  }
  return outcomes;
}

}  // namespace vcp::zk
