// SPDX-License-Identifier: Apache-2.0
#include "gnark.hpp"

#include <algorithm>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

/// Detects compression from the flags of the first point. All points in a file use the same form.
PointFormat format_of(std::string_view bytes) {
  const bool raw = bytes.empty() || static_cast<unsigned char>(bytes.front()) >> 6 == 0;
  return raw ? PointFormat::words : PointFormat::gnark_compressed;
}

VerifyingKey read_plain_key(PointReader& in) {
  VerifyingKey key;
  key.alpha = in.g1("alpha");
  in.g1("beta in G1");  // only the prover needs it
  key.beta = in.g2("beta");
  key.gamma = in.g2("gamma");
  in.g1("delta in G1");  // only the prover needs it
  key.delta = in.g2("delta");
  key.ic = in.g1s(in.u32_be("the count of IC"), "IC");
  return key;
}

/// Reads a count. Fails and returns zero if it is above `limit`.
std::size_t read_count(PointReader& in, const std::string& of, std::size_t limit) {
  const std::size_t count = in.u32_be("the count of " + of);
  if (count <= limit) return count;
  in.fail("there are more than " + std::to_string(limit) + " " + of);
  return 0;
}

void append_count(std::string& out, std::size_t count) {
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(count >> shift);
}

Commitments read_commitments(PointReader& in, PointFormat format) {
  if (in.remaining() == 0) return {};
  // Since gnark 0.15, MarshalSolidity leaves out the count.
  const std::size_t points = in.remaining() / g1_size(format);
  const bool lacks_count =
      format == PointFormat::words && points > 1 && in.remaining() % g1_size(format) == 0;
  const std::size_t count =
      lacks_count ? points - 1 : read_count(in, "commitments", kMaxCommitments);
  return {.points = in.g1s(count, "the commitments"),
          .knowledge = in.g1("the proof of the commitments")};
}

Result<> check_commitments(const Commitments& found, std::size_t expected) {
  if (found.points.size() != expected) {
    return fail(Code::invalid, "the number of commitments is " +
                                   std::to_string(found.points.size()) + " in the proof, but " +
                                   std::to_string(expected) + " in the key");
  }
  if (expected == 0 && !found.knowledge.infinity) {
    return fail(Code::invalid, "there is a proof of commitments without commitments");
  }
  if (!std::ranges::all_of(found.points, [](const G1& point) { return on_curve(point); })) {
    return fail(Code::invalid, "a commitment is not on the curve");
  }
  if (on_curve(found.knowledge)) return {};
  return fail(Code::invalid, "the proof of the commitments is not on the curve");
}

}  // namespace

std::vector<CommitmentKey> read_commitment_keys(PointReader& in, PointFormat format) {
  std::vector<CommitmentKey> keys(read_count(in, "commitments", kMaxCommitments));
  for (CommitmentKey& key : keys) {
    key.committed.resize(read_count(in, "committed signals", kMaxPublicSignals));
    for (std::uint64_t& signal : key.committed) signal = in.u64_be("a committed signal");
  }
  // gnark 0.9 and 0.10 wrote one commitment key without a count, even if nothing was committed.
  if (in.remaining() == 4 * g1_size(format)) {
    in.g2("the commitment key");
    in.g2("the commitment key");
    if (!keys.empty()) {
      in.fail(
          "it has the commitments of gnark before 0.11, which are unsound (CVE-2024-45039 and "
          "CVE-2024-45040): run the setup again with a later gnark");
    }
    return {};
  }
  if (in.u32_be("the count of commitment keys") != keys.size()) {
    in.fail(keys.empty() ? "there are commitment keys without commitments"
                         : "there is not one commitment key for each commitment");
  }
  for (CommitmentKey& key : keys) {
    key.g = in.g2("a commitment key");
    key.minus_sigma_g = in.g2("a commitment key");
  }
  return keys;
}

std::string to_words(std::span<const CommitmentKey> keys) {
  std::string words;
  append_count(words, keys.size());
  for (const CommitmentKey& key : keys) {
    append_count(words, key.committed.size());
    for (const std::uint64_t signal : key.committed) append_u64(words, signal);
  }
  append_count(words, keys.size());
  for (const CommitmentKey& key : keys) {
    append_words(words, key.g);
    append_words(words, key.minus_sigma_g);
  }
  return words;
}

Result<ExtendedKey> read_gnark_key(std::string_view bytes) {
  PointReader in(bytes, format_of(bytes));
  ExtendedKey key{.plain = read_plain_key(in)};
  if (in.remaining() == 0) {
    in.fail(
        "it does not say whether it has commitments: it is cut off, or from gnark before 0.9, "
        "which is not supported");
  }
  key.commitments = read_commitment_keys(in, format_of(bytes));
  VCP_TRY(in.finish());
  return key;
}

bool begins_as_gnark_key(std::string_view bytes) {
  PointReader in(bytes, format_of(bytes));
  return !read_plain_key(in).ic.empty() && !in.has_failed();
}

Result<ExtendedProof> read_gnark_proof(std::string_view bytes, std::size_t commitments) {
  PointReader in(bytes, format_of(bytes));
  ExtendedProof proof{.plain = {.a = in.g1("A"), .b = in.g2("B"), .c = in.g1("C")},
                      .commitments = read_commitments(in, format_of(bytes))};
  VCP_TRY(in.finish());
  VCP_TRY(check_commitments(proof.commitments, commitments));
  return proof;
}

bool is_size_of_gnark_proof(std::size_t size, std::size_t commitments) {
  constexpr std::size_t kPlain = 128;  // A, B and C, compressed
  constexpr std::size_t kCount = 4;
  const std::size_t points = kPlain + (commitments + 1) * g1_size(PointFormat::gnark_compressed);
  if (size == points + kCount || size == 2 * points + kCount) return true;
  return commitments == 0 ? size == kPlain || size == 2 * kPlain : size == 2 * points;
}

std::optional<GnarkWitness> view_gnark_witness(std::string_view bytes) {
  PointReader in(bytes, PointFormat::words);
  const std::size_t open = in.u32_be("the count of public values");
  const std::size_t secret = in.u32_be("the count of secret values");
  const std::size_t all = in.u32_be("the count of values");
  if (in.has_failed() || all != open + secret || in.remaining() != all * sizeof(Fr))
    return std::nullopt;
  return GnarkWitness{
      .public_values = bytes.substr(bytes.size() - in.remaining(), open * sizeof(Fr)),
      .secret_values = secret};
}

}  // namespace vcp::zk
