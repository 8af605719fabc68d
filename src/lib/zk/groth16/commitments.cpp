// SPDX-License-Identifier: Apache-2.0
#include "commitments.hpp"

#include <string>

#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

bool is_equal_up_to_sign(const G2& a, const G2& b) { return a == b || a == -b; }

Result<> check_commitment_key(std::span<const CommitmentKey> keys, std::size_t index,
                              std::size_t public_signals) {
  const CommitmentKey& key = keys[index];
  const std::string name = "commitment " + std::to_string(index);
  for (const std::uint64_t signal : key.committed) {
    if (signal >= 1 && signal <= public_signals + index) continue;
    return fail(Code::invalid, name + " of the key covers signal " + std::to_string(signal) +
                                   ", which is neither public nor an earlier commitment");
  }
  if (key.g != keys.front().g) {
    return fail(Code::invalid, name + " of the key has another G than commitment 0");
  }
  if (key.minus_sigma_g.infinity || is_equal_up_to_sign(key.minus_sigma_g, key.g)) {
    return fail(Code::invalid,
                name + " of the key has a trivial sigma (0, 1 or -1): anybody can forge proofs");
  }
  for (std::size_t other = 0; other < index; ++other) {
    if (!is_equal_up_to_sign(key.minus_sigma_g, keys[other].minus_sigma_g)) continue;
    return fail(Code::invalid, name + " of the key repeats the sigma of commitment " +
                                   std::to_string(other) +
                                   ": a prover can move values between them and forge proofs");
  }
  return check_g2("the sigma point of " + name, key.minus_sigma_g);
}

}  // namespace

Result<PreparedKey> prepare_with_commitments(const ExtendedKey& key) {
  const std::size_t count = key.commitments.size();
  if (count == 0) return prepare(key.plain);
  if (key.plain.ic.size() <= count) {
    return fail(Code::invalid, "the key has too few IC points for its commitments");
  }
  std::vector<G2> second = {key.commitments.front().g};
  VCP_TRY(check_g2("G of commitment 0", second.front()));
  for (std::size_t i = 0; i < count; ++i) {
    VCP_TRY(check_commitment_key(key.commitments, i, key.plain.ic.size() - 1 - count));
    second.push_back(key.commitments[i].minus_sigma_g);
  }
  return prepare_extended(key.plain, second);
}

HashedCommitments hash_commitments(std::span<const CommitmentKey> keys, HashToField hash,
                                   const Commitments& commitments, std::span<const Fr> signals) {
  const std::vector<G1>& points = commitments.points;
  VCP_CHECK(!keys.empty() && points.size() == keys.size());
  HashedCommitments hashed{
      .signals = {signals.begin(), signals.end()},
      .extension = {.input = points.front(), .terms = {commitments.knowledge, points.front()}}};
  std::string hashes;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    std::string message = points[i].x.to_be() + points[i].y.to_be();
    for (const std::uint64_t signal : keys[i].committed)
      message += hashed.signals.at(signal - 1).to_be();
    hashed.signals.push_back(hash_to_field(hash, message));
    hashes += hashed.signals.back().to_be();
  }

  // The prover has folded its proofs of knowledge with the powers of this challenge.
  const Fr challenge = hash_with_tag("G16-BSB22", hashes);
  Fr factor(1);
  for (const G1& point : std::span(points).subspan(1)) {
    factor = factor * challenge;
    hashed.extension.input = hashed.extension.input + point;
    hashed.extension.terms.push_back(factor * point);
  }
  return hashed;
}

}  // namespace vcp::zk
