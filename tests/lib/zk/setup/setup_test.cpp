// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/setup.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "formats/ceremony.hpp"
#include "lib/zk/formats/circom_bytes.hpp"
#include "lib/zk/samples.hpp"
#include "node/temporary_directory.hpp"
#include "setup/arithmetic.hpp"
#include "vcp/zk/prover.hpp"

// The powers of tau are for 8 constraints, all of which the circuit `product` fills.

namespace vcp::zk {
namespace {

using ::testing::HasSubstr;

std::string powers() { return fixture::load_text("snarkjs/product/powers.ptau"); }
std::string uncontributed() { return fixture::load_text("snarkjs/product/uncontributed.zkey"); }

std::string refusal(const Result<NewKey>& result) {
  return result ? "(it passed)" : result.error().message;
}

class SetUpTest : public ::testing::Test {
 protected:
  Result<NewKey> set_up_with(const std::string& ptau) {
    return set_up(circom::file("r1cs"), ptau, 2, random);
  }
  Result<NewKey> contribute_to(const std::string& zkey, std::string_view name = "") {
    return contribute(zkey, name, 2, random);
  }

  SystemRandom random;
  vcp::testing::TemporaryDirectory directory;
};

/// Two points of an array of a file in each other's place.
std::string with_points_swapped(const std::string& file, std::uint32_t section, std::size_t first,
                                std::size_t second, std::size_t size) {
  const std::size_t begin = circom::place(file, section).begin;
  std::string changed = file;
  changed.replace(begin + first * size, size, file, begin + second * size, size);
  changed.replace(begin + second * size, size, file, begin + first * size, size);
  return changed;
}

/// The file without its sections from that one on.
std::string without_sections_from(const std::string& file, std::uint32_t id, std::uint32_t left) {
  return circom::with_u32_at(file.substr(0, circom::place(file, id).size_at - 4), 8, left);
}

using FirstKey = SetUpTest;

TEST_F(FirstKey, IsToTheByteWhatSnarkjsMakes) {
  for (const unsigned threads : {1U, 2U, 5U}) {
    const NewKey made = set_up(circom::file("r1cs"), powers(), threads, random).value();
    EXPECT_EQ(made.zkey, uncontributed());
  }
}

TEST_F(FirstKey, ComesWithTheHashThatIsInIt) {
  const NewKey made = set_up_with(powers()).value();
  EXPECT_EQ(made.hash, read_contributions(made.zkey).value().circuit);
}

TEST_F(FirstKey, IsRefusedByTheProver) {
  const std::string zkey = set_up_with(powers()).value().zkey;
  EXPECT_FALSE(Prover::open(zkey, nullptr, directory.path(), 1, random));
}

TEST_F(FirstKey, OfPowersCutAnywhereIsRefused) {
  const std::string whole = powers();
  for (std::size_t size = 0; size < whole.size(); size += 97) {
    ASSERT_FALSE(set_up_with(whole.substr(0, size))) << size;
  }
}

TEST_F(FirstKey, OfPowersWithAPointOffTheCurveIsRefused) {
  const std::string whole = powers();
  const std::size_t last_domain = 7;
  for (const std::uint32_t section : {2U, 3U, 4U, 5U, 6U, 12U, 13U, 14U, 15U}) {
    const std::size_t size = section == 3 || section == 13 ? kG2Bytes : kG1Bytes;
    const std::size_t point = section == 3 ? 1 : section > 6 ? last_domain : 0;
    const std::string changed = circom::with_u32(whole, section, point * size, 1);
    EXPECT_THAT(refusal(set_up_with(changed)), HasSubstr("powers of tau")) << section;
  }
}

TEST_F(FirstKey, OfPowersOutOfOrderIsRefusedWithTheSection) {
  const std::string whole = powers();
  for (const auto& [section, size] :
       {std::pair(2U, kG1Bytes), std::pair(12U, kG1Bytes), std::pair(13U, kG2Bytes),
        std::pair(14U, kG1Bytes), std::pair(15U, kG1Bytes)}) {
    const std::string changed = with_points_swapped(whole, section, 8, 9, size);
    EXPECT_THAT(refusal(set_up_with(changed)), HasSubstr("section " + std::to_string(section)));
  }
  const std::string changed = with_points_swapped(whole, 12, 16, 17, kG1Bytes);
  EXPECT_THAT(refusal(set_up_with(changed)), HasSubstr("section 12"));
}

TEST_F(FirstKey, OfPowersWithAPointOutsideTheSubgroupIsRefused) {
  const std::string point = packed(random_twist_point(random));
  const std::string whole = powers();
  EXPECT_THAT(refusal(set_up_with(circom::with_bytes(whole, 13, 9 * kG2Bytes, point))),
              HasSubstr("section 13 has a point outside the subgroup"));
  EXPECT_THAT(refusal(set_up_with(circom::with_bytes(whole, 3, kG2Bytes, point))),
              HasSubstr("outside the subgroup"));
  EXPECT_THAT(refusal(set_up_with(circom::with_bytes(whole, 6, 0, point))),
              HasSubstr("outside the subgroup"));
}

TEST_F(FirstKey, OfPowersWithAnotherBetaInG2IsRefused) {
  const std::string point = packed(random_g2(random));
  EXPECT_THAT(refusal(set_up_with(circom::with_bytes(powers(), 6, 0, point))),
              HasSubstr("not the same in G1 and G2"));
}

TEST_F(FirstKey, OfPowersThatAreNotPreparedIsRefusedByName) {
  const std::string unprepared = without_sections_from(powers(), 12, 7);
  EXPECT_THAT(refusal(set_up_with(unprepared)), HasSubstr("not prepared for phase 2"));
}

TEST_F(FirstKey, OfPowersThatNobodyContributedToIsRefusedByName) {
  const std::string one = packed(G1::generator());
  EXPECT_THAT(refusal(set_up_with(circom::with_bytes(powers(), 2, kG1Bytes, one))),
              HasSubstr("nobody contributed"));
}

TEST_F(FirstKey, OfPowersForSmallerCircuitsIsRefusedWithBothSizes) {
  std::string circuit = circom::file("r1cs");
  const auto rows = circom::place(circuit, 2);
  const std::size_t size = circom::u32(circuit, rows.size_at);
  const std::string again = circuit.substr(rows.begin, size);
  circuit.insert(rows.begin, again + again);
  circuit = circom::with_u32_at(circuit, rows.size_at, static_cast<std::uint32_t>(3 * size));
  circuit = circom::with_u32(circuit, 1, 60, 9);
  EXPECT_THAT(refusal(set_up(circuit, powers(), 1, random)),
              HasSubstr("2^4 constraints, and these are for 2^3"));
}

using Contributing = SetUpTest;

TEST_F(Contributing, MakesAKeyThatProves) {
  const NewKey first = contribute_to(uncontributed(), "Ada").value();
  const NewKey second = contribute_to(first.zkey).value();
  EXPECT_NE(first.hash, second.hash);
  for (const std::string& zkey : {first.zkey, second.zkey}) {
    const Prover prover = Prover::open(zkey, nullptr, directory.path(), 1, random).value();
    EXPECT_TRUE(prover.prove(circom::file("wtns"), 1, random));
  }
}

TEST_F(Contributing, GoesOnTopOfWhatSnarkjsContributed) {
  const std::string theirs = circom::file("zkey");
  const std::string ours = contribute_to(theirs, "Zoë").value().zkey;
  const Contributions before = read_contributions(theirs).value();
  const Contributions after = read_contributions(ours).value();
  EXPECT_EQ(after.circuit, before.circuit);
  EXPECT_EQ(after.list.size(), before.list.size() + 1);
  EXPECT_TRUE(after.records.starts_with(before.records));
  EXPECT_THAT(std::string(after.records), HasSubstr("Zoë"));
}

TEST_F(Contributing, IsAnotherSecretEachTime) {
  EXPECT_NE(contribute_to(uncontributed()).value().zkey,
            contribute_to(uncontributed()).value().zkey);
}

TEST_F(Contributing, ToAKeyWhoseTranscriptWasChangedIsRefused) {
  const std::string theirs = circom::file("zkey");
  const std::size_t size = circom::u32(theirs, circom::place(theirs, 10).size_at);
  const std::size_t signed_bytes = 64 + 4 + 3 * kG1Bytes + kG2Bytes + 64;
  ASSERT_GT(size, signed_bytes);
  for (std::size_t at = 0; at < signed_bytes; at += 32) {
    std::string changed = theirs;
    changed[circom::place(theirs, 10).begin + at] ^= 1;
    EXPECT_FALSE(contribute_to(changed)) << at;
  }
}

TEST_F(Contributing, ToAKeyWithAnotherDeltaThanItsContributionsMadeIsRefused) {
  const Fr x(5);
  const std::string zkey = uncontributed();
  const std::size_t delta = circom::u32(zkey, circom::place(zkey, 2).size_at) - 3 * kG1Bytes;
  const std::string other = packed(x * G1::generator()) + packed(x * G2::generator());
  EXPECT_THAT(refusal(contribute_to(circom::with_bytes(zkey, 2, delta, other))),
              HasSubstr("does not match its contributions"));
}

TEST_F(Contributing, ToAKeyWithAPointOffTheCurveIsRefused) {
  for (const std::uint32_t section : {3U, 8U, 9U}) {
    EXPECT_FALSE(contribute_to(circom::with_u32(uncontributed(), section, 0, 1))) << section;
  }
}

TEST_F(Contributing, ToAKeyCutAnywhereIsRefused) {
  const std::string whole = circom::file("zkey");
  for (std::size_t size = 0; size < whole.size(); size += 97) {
    ASSERT_FALSE(contribute_to(whole.substr(0, size))) << size;
  }
}

TEST_F(Contributing, UnderANameThatDoesNotFitIsRefused) {
  EXPECT_TRUE(contribute_to(uncontributed(), std::string(64, 'n')));
  EXPECT_FALSE(contribute_to(uncontributed(), std::string(65, 'n')));
  EXPECT_FALSE(contribute_to(uncontributed(), "\xff"));
}

TEST(ExportedKey, IsToTheByteWhatSnarkjsExports) {
  EXPECT_EQ(export_key(circom::file("zkey")).value() + "\n",
            fixture::load_text("snarkjs/product/verification_key.json"));
}

TEST(ExportedKey, OfAKeyThatNobodyContributedToIsRefused) {
  EXPECT_FALSE(export_key(uncontributed()));
}

#if defined(__x86_64__)
TEST(SetupArithmetic, IsTheSameWithEitherInstructionSet) {
  if (!Adx::available()) GTEST_SKIP() << "no AVX-512";
  SystemRandom random;
  const auto adx = make_adx_setup_arithmetic();
  const auto portable = make_portable_setup_arithmetic();
  const std::string zkey = uncontributed();
  const Zkey key = read_zkey(zkey).value();
  const Fr k = random_residue<Fr>(random);
  EXPECT_EQ(adx->multiples(k, key.a, 1), portable->multiples(k, key.a, 3));
  EXPECT_EQ(adx->differences(key.a, key.b1), portable->differences(key.a, key.b1));
}
#endif

TEST(SetupArithmetic, MultipliesEachPoint) {
  SystemRandom random;
  std::string points = packed(G1::at_infinity());
  const Fr k = random_residue<Fr>(random);
  std::string products = points;
  for (int i = 0; i < 1500; ++i) {
    const G1 point = random_g1(random);
    points += packed(point);
    products += packed(k * point);
  }
  EXPECT_EQ(make_setup_arithmetic()->multiples(k, points, 3), products);
}

}  // namespace
}  // namespace vcp::zk
