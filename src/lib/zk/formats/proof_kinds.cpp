// SPDX-License-Identifier: Apache-2.0
#include "proof_kinds.hpp"

#include <algorithm>
#include <array>

#include "binary.hpp"
#include "formats/zkvm/receipts.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"

namespace vcp::zk {
namespace {

constexpr std::array<std::size_t, 2> kArkworksProofSizes = {128, 256};
constexpr std::array<std::size_t, 4> kGnarkProofSizes = {128, 164, 256, 324};

/// Returns true if the proof's points are in their groups. One library's bytes can often be parsed
/// as the other's, but then B is practically never of order r.
bool has_valid_points(const Result<Proof>& proof) {
  return proof && !proof->b.infinity && on_curve(proof->a) && on_curve(proof->c) &&
         in_subgroup(proof->b);
}

bool is_proof_in(Format format, std::string_view bytes) {
  if (format == Format::snarkjs) {
    std::string converted;
    const std::string_view text = trim<is_white_space>(as_utf8(bytes, converted));
    return text.starts_with('{') && text.contains("\"pi_a\"");
  }
  if (!has_size_of_proof(format, bytes)) return false;
  if (is_receipt(format)) return has_selector_of(format, bytes);
  return has_valid_points(format == Format::gnark ? read_gnark_proof(bytes)
                                                  : read_arkworks_proof(bytes));
}

}  // namespace

std::optional<std::string> find_other_format(Format expected, std::string_view bytes) {
  for (const Format format :
       {Format::snarkjs, Format::gnark, Format::arkworks, Format::risc0, Format::sp1}) {
    if (format == expected || !is_proof_in(format, bytes)) continue;
    return "is in the format of " + std::string(to_string(format)) + ", but the key is for " +
           std::string(to_string(expected));
  }
  return std::nullopt;
}

bool has_size_of_proof(Format format, std::string_view bytes) {
  if (is_receipt(format)) return has_size_of_seal(bytes);
  return format == Format::gnark ? std::ranges::count(kGnarkProofSizes, bytes.size()) > 0
                                 : std::ranges::count(kArkworksProofSizes, bytes.size()) > 0;
}

std::optional<std::string> decode_hex_file(std::string_view text) {
  std::string converted;
  std::string_view digits = trim<is_white_space>(as_utf8(text, converted));
  if (digits.empty()) return std::nullopt;
  if (digits.starts_with("0x")) digits.remove_prefix(2);
  return from_hex(digits);
}

}  // namespace vcp::zk
