// SPDX-License-Identifier: Apache-2.0
#include "groth16/commitments.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "lib/zk/known_trapdoors.hpp"

namespace vcp::zk {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// Counts the draws of weights, which tells whether a batch held as a whole or was bisected.
class CountedRandom final : public Random {
 public:
  void fill(std::span<std::byte> bytes) override {
    ++draws;
    source_.fill(bytes);
  }

  int draws = 0;

 private:
  SeededRandom source_{3};
};

/// A key with one public signal and two commitments, whose secrets are all known. Its G is δ, so
/// that a test can move an error from one equation to the other.
class WithCommitments : public testing::Test {
 public:
  struct Made {
    Proof proof;
    HashedCommitments hashed;
  };

  WithCommitments() {
    const G2& g = key.plain.delta;
    key.commitments = {{.committed = {1}, .g = g, .minus_sigma_g = -sigmas[0] * g},
                       {.committed = {1, 2}, .g = g, .minus_sigma_g = -sigmas[1] * g}};
  }

  /// Adds a valid proof whose commitments have these discrete logarithms.
  Made& add(const Fr& first, const Fr& second) {
    const std::array signals = {sample<Fr>(random)};
    const Commitments commitments{.points = {first * G1::generator(), second * G1::generator()}};
    HashedCommitments hashed = hash_commitments(key.commitments, key.hash, commitments, signals);
    std::vector<G1>& terms = hashed.extension.terms;
    terms[0] = sigmas[0] * terms[1] + sigmas[1] * terms[2];
    made.push_back({.proof = setup.prove(hashed.signals, first + second), .hashed = hashed});
    return made.back();
  }
  Made& add() { return add(random_residue<Fr>(random), random_residue<Fr>(random)); }

  static void shift_knowledge(Made& one, const G1& error) {
    G1& knowledge = one.hashed.extension.terms[0];
    knowledge = knowledge + error;
  }

  /// Returns the indices of the invalid proofs, which must be the same in a batch and alone.
  std::vector<std::size_t> invalid() {
    const PreparedKey prepared = prepare_with_commitments(key).value();
    std::vector<ExtendedClaim> claims;
    claims.reserve(made.size());
    for (const Made& one : made) claims.push_back(one.hashed.claim(one.proof));
    const auto verdicts = prepared.verifier().verify_batch(claims, weights);
    std::vector<std::size_t> found;
    for (std::size_t i = 0; i < claims.size(); ++i) {
      EXPECT_EQ(verdicts[i], prepared.verifier().verify(claims[i])) << i;
      if (verdicts[i] != Verdict::valid) found.push_back(i);
    }
    return found;
  }

  [[nodiscard]] std::string why_refused() const {
    const auto prepared = prepare_with_commitments(key);
    return prepared ? "" : prepared.error().message;
  }

  SeededRandom random{4};
  CountedRandom weights;
  KnownTrapdoors setup{3, random};
  std::array<Fr, 2> sigmas = {random_residue<Fr>(random), random_residue<Fr>(random)};
  ExtendedKey key{.plain = setup.key()};
  std::deque<Made> made;
};

TEST_F(WithCommitments, ValidProofsHoldInOneCombination) {
  add(Fr(), Fr());
  add(Fr(), Fr(1));
  add(Fr(5), -Fr(5));
  for (int i = 0; i < 8; ++i) add();
  EXPECT_THAT(invalid(), ElementsAre());
  EXPECT_EQ(weights.draws, 2);
}

TEST_F(WithCommitments, EachEquationIsChecked) {
  for (int i = 0; i < 9; ++i) add();
  shift_knowledge(made[2], G1::generator());
  made[7].proof.c = made[6].proof.c;
  EXPECT_THAT(invalid(), ElementsAre(2, 7));
}

TEST_F(WithCommitments, ErrorsInTheTwoEquationsOfAProofDoNotCancel) {
  add();
  Made& forged = add();
  forged.proof.c = forged.proof.c + G1::generator();
  shift_knowledge(forged, G1::generator());
  EXPECT_THAT(invalid(), ElementsAre(1));
}

TEST_F(WithCommitments, ErrorsOfTwoProofsDoNotCancel) {
  shift_knowledge(add(), G1::generator());
  shift_knowledge(add(), -G1::generator());
  EXPECT_THAT(invalid(), ElementsAre(0, 1));
}

TEST_F(WithCommitments, TrivialSigmaIsRefused) {
  for (const Fr& sigma : {Fr(), Fr(1), -Fr(1)}) {
    key.commitments[1].minus_sigma_g = -sigma * key.commitments[1].g;
    EXPECT_THAT(why_refused(), HasSubstr("commitment 1 of the key has a trivial sigma"));
  }
}

TEST_F(WithCommitments, RepeatedSigmaIsRefused) {
  for (const Fr& sigma : {sigmas[0], -sigmas[0]}) {
    key.commitments[1].minus_sigma_g = -sigma * key.commitments[1].g;
    EXPECT_THAT(why_refused(), HasSubstr("repeats the sigma of commitment 0"));
  }
}

TEST_F(WithCommitments, BadPointsOfTheKeyAreRefused) {
  key.commitments[1].minus_sigma_g = random_twist_point(random);
  EXPECT_THAT(why_refused(), HasSubstr("outside the subgroup"));
  key.commitments[1].g = G2::generator();
  EXPECT_THAT(why_refused(), HasSubstr("another G"));
  key.commitments[0].g = G2::at_infinity();
  EXPECT_THAT(why_refused(), HasSubstr("G of commitment 0 of the key is infinity"));
}

TEST_F(WithCommitments, OnlyEarlierSignalsCanBeCommitted) {
  for (const std::uint64_t signal : {0ULL, 3ULL, ~0ULL}) {
    key.commitments[1].committed = {signal};
    EXPECT_THAT(why_refused(), HasSubstr("neither public nor an earlier commitment"));
  }
  key.plain.ic.resize(2);
  EXPECT_THAT(why_refused(), HasSubstr("too few IC points"));
}

}  // namespace
}  // namespace vcp::zk
