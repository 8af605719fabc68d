// SPDX-License-Identifier: Apache-2.0
#include "unsupported.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "points.hpp"
#include "tools/gnark.hpp"
#include "vcp/base/text/text.hpp"

namespace vcp::zk {
namespace {

constexpr const char* kOnlyGroth16 = ", but only Groth16 on BN254 is supported";

/// The sizes of a curve's compressed points. Uncompressed ones are twice as large.
struct OtherCurve {
  const char* name;
  std::size_t g1;
  std::size_t g2;
};

constexpr std::array kOtherCurves = {
    OtherCurve{.name = "BLS12-381 or BLS12-377", .g1 = 48, .g2 = 96},
    OtherCurve{.name = "BLS24-315 or BLS24-317", .g1 = 40, .g2 = 160},
    OtherCurve{.name = "BW6-761", .g1 = 96, .g2 = 96},
    OtherCurve{.name = "BW6-633", .g1 = 80, .g2 = 80},
};

std::string_view from_offset(std::string_view bytes, std::size_t offset) {
  return bytes.substr(std::min(offset, bytes.size()));
}

PointReader reader_at(std::string_view bytes, std::size_t offset) {
  return {from_offset(bytes, offset), PointFormat::words};
}

/// Returns 1 if gnark's first point is compressed, and otherwise 2.
std::size_t gnark_factor(std::string_view bytes) {
  return !bytes.empty() && (bytes.front() & 0x80) != 0 ? 1 : 2;
}

bool is_proof_on(const OtherCurve& curve, Format format, std::string_view bytes) {
  const std::size_t plain = 2 * curve.g1 + curve.g2;
  if (format == Format::arkworks) return bytes.size() == plain || bytes.size() == 2 * plain;
  PointReader in = reader_at(bytes, gnark_factor(bytes) * plain);
  const std::size_t commitments = in.u32_be("commitments");
  return format == Format::gnark &&
         in.remaining() == (commitments + 1) * gnark_factor(bytes) * curve.g1;
}

/// A PLONK proof of gnark has eight points and then a short list of values. For Solidity, it has
/// no counts, and usually at most one commitment.
bool is_gnark_plonk_proof(std::string_view bytes) {
  constexpr std::size_t kForSolidity = 768;
  constexpr std::size_t kCommitment = 96;
  constexpr std::size_t kFewestValues = 6;
  const std::size_t values =
      reader_at(bytes, 8 * gnark_factor(bytes) * sizeof(Fp)).u32_be("values");
  return (values >= kFewestValues && values < bytes.size() / sizeof(Fr)) ||
         bytes.size() == kForSolidity || bytes.size() == kForSolidity + kCommitment;
}

/// Returns true if the counts of a key are where gnark would write them for this curve.
bool has_gnark_layout(std::string_view bytes, const OtherCurve& curve) {
  const std::size_t factor = gnark_factor(bytes);
  const std::size_t count_at = 3 * factor * (curve.g1 + curve.g2);
  const std::size_t count = reader_at(bytes, count_at).u32_be("IC");
  const std::size_t end = count_at + 4 + count * factor * curve.g1;
  return count > 0 && end <= bytes.size() &&
         reader_at(bytes, end).u32_be("commitments") <= kMaxCommitments;
}

bool has_arkworks_layout(std::string_view bytes, const OtherCurve& curve, std::size_t factor) {
  PointReader in = reader_at(bytes, factor * (curve.g1 + 3 * curve.g2));
  const std::uint64_t count = in.u64_le("IC");
  return count > 0 && count < bytes.size() && count * factor * curve.g1 == in.remaining();
}

Fr scalar_at(std::string_view bytes, std::size_t offset) {
  return Fr::from_be(from_offset(bytes, offset).substr(0, sizeof(Fr))).value_or(Fr());
}

std::optional<std::uint64_t> domain_size(std::string_view bytes) {
  const std::uint64_t size = reader_at(bytes, 0).u64_be("the domain");
  return std::has_single_bit(size) && size >> 32 == 0 ? std::optional(size) : std::nullopt;
}

/// gnark's PLONK keys and its Groth16 proving keys begin with the size of a domain and its inverse.
bool begins_with_domain(std::string_view bytes) {
  return Fr(domain_size(bytes).value_or(0)) * scalar_at(bytes, 8) == Fr(1);
}

bool is_json_that(bool (*matches)(const json::Value&), std::string_view bytes) {
  std::string converted;
  json::Document document;
  const auto json = document.parse(as_utf8(bytes, converted));
  return json && matches(*json);
}

}  // namespace

bool is_gnark_json_key(const json::Value& json) { return json.find("G1") && json.find("G2"); }

bool is_gnark_json_proof(const json::Value& json) {
  return json.find("Ar") && json.find("Krs") && !json.find("pi_a") && !json.find("proof");
}

std::optional<std::string> name_unsupported_key(std::string_view bytes) {
  if (is_json_that(is_gnark_json_key, bytes)) return kGnarkJsonKey;
  // Only a Groth16 proving key continues with the domain's generator and its inverse.
  if (begins_with_domain(bytes) && scalar_at(bytes, 40) * scalar_at(bytes, 72) == Fr(1)) {
    return "this is a proving key of gnark, not its verifying key";
  }
  constexpr std::size_t kVersionBytes = 16;  // since gnark 0.15
  const std::string_view versioned = from_offset(bytes, kVersionBytes);
  if (begins_with_domain(bytes) || begins_with_domain(versioned)) {
    return std::string("this is a key for PLONK") + kOnlyGroth16;
  }
  for (const OtherCurve& curve : kOtherCurves) {
    if (has_gnark_layout(bytes, curve) || has_arkworks_layout(bytes, curve, 1) ||
        has_arkworks_layout(bytes, curve, 2)) {
      return std::string("this is a key on the curve ") + curve.name + kOnlyGroth16;
    }
  }
  if (!view_gnark_witness(bytes) && (domain_size(bytes) || domain_size(versioned))) {
    return std::string("this looks like a PLONK key or a proving key on another curve") +
           kOnlyGroth16;
  }
  if (bytes.starts_with("vk."))
    return "this is the text format of early ZoKrates, which is not supported";
  return std::nullopt;
}

std::optional<std::string> name_unsupported_proof(Format format, std::string_view bytes) {
  if (is_json_that(is_gnark_json_proof, bytes)) return kGnarkJsonProof;
  // The size names these better than the selector, which changes with each release.
  constexpr std::size_t kSp1Plonk = 868;
  constexpr std::size_t kSp1PlonkSinceVersion6 = 964;
  if (format == Format::sp1 &&
      (bytes.size() == kSp1Plonk || bytes.size() == kSp1PlonkSinceVersion6)) {
    return std::string("the receipt was not checked: it has the size of SP1's PLONK proofs") +
           kOnlyGroth16;
  }
  if (format == Format::gnark && is_gnark_plonk_proof(bytes)) {
    return std::string("the proof has the form of one for PLONK") + kOnlyGroth16;
  }
  for (const OtherCurve& curve : kOtherCurves) {
    if (!is_proof_on(curve, format, bytes)) continue;
    return std::string("the proof has the size of one on the curve ") + curve.name + kOnlyGroth16;
  }
  return std::nullopt;
}

std::string not_supported(const json::Value& name) {
  constexpr std::size_t kMaxShownBytes = 32;
  const auto text = name.as_string();
  return text && text->size() <= kMaxShownBytes ? "; " + json::quote(*text) + " is not supported"
                                                : "";
}

}  // namespace vcp::zk
