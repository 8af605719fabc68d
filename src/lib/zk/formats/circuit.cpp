// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/circuit.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "binary.hpp"
#include "circuit_state.hpp"
#include "findings.hpp"
#include "tools/gnark.hpp"
#include "tools/snarkjs.hpp"
#include "tools/zokrates.hpp"
#include "unsupported.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

using json::Value;

constexpr std::array<std::string_view, 6> kNames = {"snarkjs", "gnark", "arkworks",
                                                    "risc0",   "sp1",   "zokrates"};

/// The prefix of the canonical encoding. It is followed by one byte for the format, and then the
/// key as EIP-197 words or the 32-byte program id.
constexpr std::string_view kMagic = "vcp-circuit-1";
/// The prefix for a gnark key with commitments. It is followed by one byte for the hash, the
/// commitment keys, and the rest of the key.
constexpr std::string_view kCommittedMagic = "vcp-circuit-2";

std::string canonical_head(Format format) {
  return std::string(kMagic) + static_cast<char>(format);
}

std::string canonical_key(Format format, const ExtendedKey& key) {
  if (key.commitments.empty()) return canonical_head(format) + to_words(key.plain);
  return std::string(kCommittedMagic) + static_cast<char>(key.hash) + to_words(key.commitments) +
         to_words(key.plain);
}

Circuit make(Circuit::State state) {
  state.id = sha256(state.canonical);
  return Circuit(std::make_shared<const Circuit::State>(std::move(state)));
}

Result<Circuit> make_groth16(Format format, const ExtendedKey& key) {
  VCP_TRY_ASSIGN(auto prepared, prepare_with_commitments(key));
  return make({.format = format,
               .canonical = canonical_key(format, key),
               .proves = std::move(prepared),
               .is_development = is_development(key.plain),
               .commitments = key.commitments,
               .hash = key.hash});
}

Result<Circuit> restore_plain(Format format, std::string_view words) {
  VCP_TRY_ASSIGN(auto plain, read_words_key(words));
  return make_groth16(format, {.plain = std::move(plain)});
}

Result<Circuit> restore_committed(std::string_view bytes) {
  if (bytes.empty() ||
      static_cast<unsigned char>(bytes.front()) >= names_of(HashToField{}).size()) {
    return fail(Code::invalid, "the hash is unknown");
  }
  PointReader in(bytes.substr(1), PointFormat::words);
  std::vector<CommitmentKey> commitments = read_commitment_keys(in, PointFormat::words);
  if (in.has_failed() || commitments.empty())
    return fail(Code::invalid, "the commitment keys are unreadable");
  VCP_TRY_ASSIGN(auto plain, read_words_key(bytes.substr(bytes.size() - in.remaining())));
  return make_groth16(Format::gnark, {.plain = std::move(plain),
                                      .commitments = std::move(commitments),
                                      .hash = static_cast<HashToField>(bytes.front())});
}

Result<Circuit> or_corrupt(Result<Circuit> circuit) {
  if (!circuit) return fail(Code::corrupt, "the stored circuit: " + circuit.error().message);
  return circuit;
}

/// Validates a program id. RISC Zero's can be any digest, but SP1's is a public signal, so it must
/// be below r.
bool is_program_id(Format zkvm, std::string_view id) {
  return id.size() == 32 && (zkvm == Format::risc0 || Fr::from_be(id));
}

Circuit make_program(Format zkvm, std::string id,
                     std::shared_ptr<const ReceiptVerifiers> verifiers) {
  std::string canonical = canonical_head(zkvm) + id;
  return make({.format = zkvm,
               .canonical = std::move(canonical),
               .proves = ZkvmProgram{.program = {.zkvm = zkvm, .id = std::move(id)},
                                     .verifiers = std::move(verifiers)}});
}

/// Attaches an error about the whole key to the member at `pointer`.
std::unexpected<Error> at(const std::string& pointer, Error error) {
  FieldError field{.pointer = pointer, .detail = error.message};
  return std::unexpected(Error{
      .code = Code::invalid, .message = std::move(error.message), .fields = {std::move(field)}});
}

Result<Circuit> read_json_key(Format format, const Value& json, const std::string& pointer,
                              Findings& findings) {
  const auto key = format == Format::snarkjs ? read_snarkjs_key(json, pointer, findings)
                                             : read_zokrates_key(json, pointer, findings);
  VCP_TRY(findings.shapes());
  auto circuit = make_groth16(format, {.plain = key.value()});
  return circuit ? std::move(circuit) : at(pointer, std::move(circuit.error()));
}

HashToField read_hash(Members& body, Findings& findings) {
  const auto member = body.optional("hash_to_field");
  if (!member) return HashToField::gnark_default;
  const auto names = names_of(HashToField{});
  const auto found = std::ranges::find(names, member->as_string().value_or(""));
  if (found != names.end()) return static_cast<HashToField>(found - names.begin());
  findings.shape("/hash_to_field", "must be default, keccak256 or sha256");
  return HashToField::gnark_default;
}

Result<ExtendedKey> decode_binary_key(Format format, std::string_view bytes) {
  if (format == Format::gnark) return read_gnark_key(bytes);
  VCP_TRY_ASSIGN(auto plain, read_arkworks_key(bytes));
  return ExtendedKey{.plain = std::move(plain)};
}

Result<Circuit> read_binary(Format format, Members& body, Findings& findings) {
  const auto bytes = body.bytes("key");
  const HashToField hash = format == Format::gnark ? read_hash(body, findings) : HashToField{};
  body.reject_unknown();
  VCP_TRY(findings.shapes());
  auto key = decode_binary_key(format, bytes.value());
  if (!key) {
    key.error().message = name_unsupported_key(*bytes).value_or(key.error().message);
    return at("/key", std::move(key.error()));
  }
  key->hash = hash;
  auto circuit = make_groth16(format, *key);
  return circuit ? std::move(circuit) : at("/key", std::move(circuit.error()));
}

Result<Circuit> read_program(Format zkvm, const std::optional<std::string>& text,
                             const std::string& pointer, Findings& findings,
                             std::shared_ptr<const ReceiptVerifiers> verifiers) {
  std::optional<std::string> id;
  if (text) {
    id = from_hex(std::string_view(*text).substr(text->starts_with("0x") ? 2 : 0));
    if (!id || !is_program_id(zkvm, *id)) {
      findings.shape(pointer,
                     zkvm == Format::risc0
                         ? "must be 64 hexadecimal digits, with or without 0x"
                         : "must be a number below r as 64 hexadecimal digits, with or without 0x");
    }
  }
  VCP_TRY(findings.shapes());
  return make_program(zkvm, std::move(id.value()), std::move(verifiers));
}

Result<Circuit> read_named(Members& body, Findings& findings,
                           std::shared_ptr<const ReceiptVerifiers> verifiers) {
  const auto name = body.text("format");
  const auto format = name ? parse_format(*name) : std::nullopt;
  if (!format) {
    if (name) findings.shape("/format", "must be snarkjs, gnark, arkworks, zokrates, risc0 or sp1");
    return std::unexpected(std::move(findings.shapes().error()));
  }
  if (*format == Format::gnark || *format == Format::arkworks)
    return read_binary(*format, body, findings);
  if (is_receipt(*format)) {
    const std::string_view member = *format == Format::risc0 ? "image_id" : "program_vkey";
    const auto id = body.text(member);
    body.reject_unknown();
    return read_program(*format, id, body.pointer(member), findings, std::move(verifiers));
  }
  const auto key = body.required("key");
  body.reject_unknown();
  if (!key) return std::unexpected(std::move(findings.shapes().error()));
  return read_json_key(*format, *key, "/key", findings);
}

}  // namespace

std::span<const std::string_view> names_of(Format) { return kNames; }

std::string_view to_string(Format format) { return kNames.at(static_cast<std::size_t>(format)); }

std::optional<Format> parse_format(std::string_view name) {
  const auto found = std::ranges::find(kNames, name);
  if (found == kNames.end()) return std::nullopt;
  return static_cast<Format>(found - kNames.begin());
}

bool is_receipt(Format format) { return format == Format::risc0 || format == Format::sp1; }

std::string_view statement_member(Format format) {
  switch (format) {
    case Format::risc0:
      return "journal";
    case Format::sp1:
      return "public_values";
    default:
      return "public_signals";
  }
}

const Digest& Circuit::id() const { return state_->id; }
Format Circuit::format() const { return state_->format; }
bool Circuit::has_development_key() const { return state_->is_development; }
const std::string& Circuit::canonical() const { return state_->canonical; }

std::size_t Circuit::commitments() const { return state_->commitments.size(); }

std::optional<HashToField> Circuit::hash_to_field() const {
  return commitments() > 0 ? std::optional(state_->hash) : std::nullopt;
}

bool Circuit::has(const VerifyingKey& key) const {
  return !is_receipt(format()) && canonical() == canonical_head(format()) + to_words(key);
}

std::size_t Circuit::public_signals() const {
  const auto* key = std::get_if<PreparedKey>(&state_->proves);
  return key ? key->public_signals() - commitments() : latest_public_signals(format());
}

Result<Circuit> read_circuit(const Value& body, std::shared_ptr<const ReceiptVerifiers> verifiers) {
  Findings findings;
  if (is_gnark_json_key(body)) return fail_field("", kGnarkJsonKey);
  if (const auto key = body.find("key"); key && is_gnark_json_key(*key)) {
    return fail_field("/key", kGnarkJsonKey);
  }
  if (!body.find("format")) {
    return read_json_key(is_zokrates_key(body) ? Format::zokrates : Format::snarkjs, body, "",
                         findings);
  }
  Members members(body, "", findings);
  return read_named(members, findings, std::move(verifiers));
}

Result<Circuit> restore_circuit(std::string_view canonical,
                                std::shared_ptr<const ReceiptVerifiers> verifiers) {
  if (canonical.starts_with(kCommittedMagic)) {
    return or_corrupt(restore_committed(canonical.substr(kCommittedMagic.size())));
  }
  const std::size_t head = kMagic.size() + 1;
  if (!canonical.starts_with(kMagic) || canonical.size() <= head ||
      static_cast<unsigned char>(canonical[kMagic.size()]) >= kNames.size()) {
    return fail(Code::corrupt, "the stored circuit has an unknown format");
  }
  const auto format = static_cast<Format>(canonical[kMagic.size()]);
  const std::string_view rest = canonical.substr(head);
  if (is_receipt(format)) {
    if (!is_program_id(format, rest)) {
      return fail(Code::corrupt, "the stored circuit has an invalid program id");
    }
    return make_program(format, std::string(rest), std::move(verifiers));
  }
  return or_corrupt(restore_plain(format, rest));
}

}  // namespace vcp::zk
