// SPDX-License-Identifier: Apache-2.0
#include "proof_kinds.hpp"

#include <algorithm>
#include <array>

#include "binary.hpp"
#include "formats/zkvm/receipts.hpp"
#include "tools/gnark.hpp"
#include "unsupported.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

constexpr std::array<std::size_t, 2> kArkworksProofSizes = {128, 256};

/// Returns true if the proof's points are in their groups. One library's bytes can often be parsed
/// as the other's, but then B is practically never of order r.
bool has_valid_points(const Proof& proof) {
  return !proof.b.infinity && on_curve(proof.a) && on_curve(proof.c) && in_subgroup(proof.b);
}

bool is_proof_in(Format format, std::string_view bytes, std::size_t commitments) {
  if (format == Format::snarkjs || format == Format::zokrates) {
    std::string converted;
    const std::string_view text = trim<is_white_space>(as_utf8(bytes, converted));
    return text.starts_with('{') &&
           text.contains(format == Format::snarkjs ? "\"pi_a\"" : "\"inputs\"");
  }
  if (!has_size_of_proof(format, bytes, commitments)) return false;
  if (is_receipt(format)) return has_selector_of(format, bytes);
  const auto proof = decode_proof(format, bytes, commitments);
  return proof && has_valid_points(proof->plain);
}

std::string name_formats(Format found, Format expected) {
  return "is in the format of " + std::string(to_string(found)) + ", but the key is for " +
         std::string(to_string(expected));
}

}  // namespace

Result<ExtendedProof> decode_proof(Format format, std::string_view bytes, std::size_t commitments) {
  if (format == Format::gnark) return read_gnark_proof(bytes, commitments);
  VCP_TRY_ASSIGN(const auto plain, read_arkworks_proof(bytes));
  return ExtendedProof{.plain = plain};
}

std::optional<std::string> find_other_format(Format expected, std::string_view bytes) {
  for (const Format format :
       {Format::snarkjs, Format::gnark, Format::arkworks, Format::risc0, Format::sp1}) {
    if (format != expected && is_proof_in(format, bytes, 0)) return name_formats(format, expected);
  }
  return std::nullopt;
}

bool has_size_of_proof(Format format, std::string_view bytes, std::size_t commitments) {
  if (is_receipt(format)) return has_size_of_seal(bytes);
  if (format == Format::gnark) return is_size_of_gnark_proof(bytes.size(), commitments);
  return format == Format::arkworks && std::ranges::count(kArkworksProofSizes, bytes.size()) > 0;
}

std::optional<std::string> name_misfit(const Circuit& circuit, std::string_view bytes) {
  const Format format = circuit.format();
  if (has_size_of_proof(format, bytes, circuit.commitments())) return std::nullopt;
  if (format != Format::zokrates && is_proof_in(Format::zokrates, bytes, 0)) {
    return "the proof " + name_formats(Format::zokrates, format);
  }
  for (std::size_t commitments = 0; commitments <= kMaxCommitments; ++commitments) {
    if (!is_proof_in(Format::gnark, bytes, commitments)) continue;
    if (format != Format::gnark) return "the proof " + name_formats(Format::gnark, format);
    return read_gnark_proof(bytes, circuit.commitments()).error().message;
  }
  return name_unsupported_proof(format, bytes);
}

std::optional<std::string> decode_hex_file(std::string_view text) {
  std::string converted;
  std::string_view digits = trim<is_white_space>(as_utf8(text, converted));
  if (digits.empty()) return std::nullopt;
  if (digits.starts_with("0x")) digits.remove_prefix(2);
  return from_hex(digits);
}

}  // namespace vcp::zk
