// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/circuit.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "binary.hpp"
#include "circuit_state.hpp"
#include "findings.hpp"
#include "snarkjs.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

using json::Value;

constexpr std::array<std::string_view, 5> kNames = {"snarkjs", "gnark", "arkworks", "risc0", "sp1"};

/// The prefix of the canonical encoding. It is followed by one byte for the format, and then the
/// key as EIP-197 words or the 32-byte program id.
constexpr std::string_view kMagic = "vcp-circuit-1";

std::string canonical_head(Format format) {
  return std::string(kMagic) + static_cast<char>(format);
}

Circuit make(std::string canonical, Format format, std::variant<PreparedKey, ZkvmProgram> proves,
             bool development = false) {
  const Digest id = sha256(canonical);
  return Circuit(
      std::make_shared<const Circuit::State>(Circuit::State{.id = id,
                                                            .format = format,
                                                            .canonical = std::move(canonical),
                                                            .proves = std::move(proves),
                                                            .is_development = development}));
}

Result<Circuit> make_groth16(Format format, const VerifyingKey& key) {
  VCP_TRY_ASSIGN(auto prepared, prepare(key));
  return make(canonical_head(format) + to_words(key), format, std::move(prepared),
              is_development(key));
}

/// Validates a program id. RISC Zero's can be any digest, but SP1's is a public signal, so it must
/// be below r.
bool is_program_id(Format zkvm, std::string_view id) {
  return id.size() == 32 && (zkvm == Format::risc0 || Fr::from_be(id));
}

Circuit make_program(Format zkvm, std::string id,
                     std::shared_ptr<const ReceiptVerifiers> verifiers) {
  std::string canonical = canonical_head(zkvm) + id;
  return make(std::move(canonical), zkvm,
              ZkvmProgram{.program = {.zkvm = zkvm, .id = std::move(id)},
                          .verifiers = std::move(verifiers)});
}

/// Attaches an error about the whole key to the member at `pointer`.
std::unexpected<Error> at(const std::string& pointer, Error error) {
  FieldError field{.pointer = pointer, .detail = error.message};
  return std::unexpected(Error{
      .code = Code::invalid, .message = std::move(error.message), .fields = {std::move(field)}});
}

Result<Circuit> read_snarkjs(const Value& json, const std::string& pointer, Findings& findings) {
  const auto key = read_snarkjs_key(json, pointer, findings);
  VCP_TRY(findings.shapes());
  auto circuit = make_groth16(Format::snarkjs, key.value());
  return circuit ? std::move(circuit) : at(pointer, std::move(circuit.error()));
}

Result<Circuit> read_binary(Format format, const std::optional<std::string>& bytes,
                            const std::string& pointer, Findings& findings) {
  VCP_TRY(findings.shapes());
  auto key =
      format == Format::gnark ? read_gnark_key(bytes.value()) : read_arkworks_key(bytes.value());
  if (!key) return at(pointer, std::move(key.error()));
  auto circuit = make_groth16(format, *key);
  return circuit ? std::move(circuit) : at(pointer, std::move(circuit.error()));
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
    if (name) findings.shape("/format", "must be snarkjs, gnark, arkworks, risc0 or sp1");
    return std::unexpected(std::move(findings.shapes().error()));
  }
  const std::string_view member = *format == Format::risc0 ? "image_id"
                                  : *format == Format::sp1 ? "program_vkey"
                                                           : "key";
  const std::string pointer = body.pointer(member);
  if (*format == Format::snarkjs) {
    const auto key = body.required(member);
    body.reject_unknown();
    if (!key) return std::unexpected(std::move(findings.shapes().error()));
    return read_snarkjs(*key, pointer, findings);
  }
  const bool is_program = member != "key";
  const auto value = is_program ? body.text(member) : body.bytes(member);
  body.reject_unknown();
  return is_program ? read_program(*format, value, pointer, findings, std::move(verifiers))
                    : read_binary(*format, value, pointer, findings);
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

bool Circuit::has(const VerifyingKey& key) const {
  return !is_receipt(format()) && canonical() == canonical_head(format()) + to_words(key);
}

std::size_t Circuit::public_signals() const {
  const auto* key = std::get_if<PreparedKey>(&state_->proves);
  return key ? key->public_signals() : latest_public_signals(format());
}

Result<Circuit> read_circuit(const Value& body, std::shared_ptr<const ReceiptVerifiers> verifiers) {
  Findings findings;
  if (!body.find("format")) return read_snarkjs(body, "", findings);
  Members members(body, "", findings);
  return read_named(members, findings, std::move(verifiers));
}

Result<Circuit> restore_circuit(std::string_view canonical,
                                std::shared_ptr<const ReceiptVerifiers> verifiers) {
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
  const auto key = read_words_key(rest);
  auto circuit = key ? make_groth16(format, *key) : std::unexpected(key.error());
  if (!circuit) return fail(Code::corrupt, "the stored circuit: " + circuit.error().message);
  return circuit;
}

}  // namespace vcp::zk
