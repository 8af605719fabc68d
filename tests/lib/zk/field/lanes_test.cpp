// SPDX-License-Identifier: Apache-2.0
#if defined(__x86_64__)

#include "field/lanes.hpp"

#include <gtest/gtest.h>

#include "field/pairing.hpp"
#include "groth16/side_by_side.hpp"
#include "lib/zk/samples.hpp"

// What a field does, Lanes are tested for beside Mont in field_test and pairing_test, with the same
// in each lane. Here the lanes differ.

namespace vcp::zk {
namespace {

using Elements = std::array<Fp, Lanes::kCount>;

class LanesTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!Lanes::available()) GTEST_SKIP() << "no AVX-512";
  }

  Elements sample_elements() {
    Elements elements;
    for (auto& element : elements) element = sample<Fp>(random_);
    return elements;
  }
  static Elements unpack(const Lanes& lanes) {
    Elements elements;
    for (std::size_t i = 0; i < elements.size(); ++i) elements[i] = lanes.lane(i);
    return elements;
  }

  SeededRandom random_{1};
};

/// Numbers that a long random computation goes on with, in lanes and one by one.
class Computation {
 public:
  Computation(const Elements& a, const Elements& b) : lanes_{Lanes(a), Lanes(b)}, slow_{a, b} {}

  /// Replaces one by a function of both.
  void step(std::uint64_t operation, std::size_t to) {
    Lanes& x = lanes_[to];
    const Lanes& y = lanes_[1 - to];
    const auto each = [&](const auto& f) {
      for (std::size_t i = 0; i < Lanes::kCount; ++i)
        slow_[to][i] = f(slow_[to][i], slow_[1 - to][i]);
    };
    switch (operation) {
      case 0:
        x = x * y;
        return each([](const Fp& a, const Fp& b) { return a * b; });
      case 1:
        x = Lanes::nine_times_plus(x, y.negated_loose());
        return each([](const Fp& a, const Fp& b) { return Fp(9) * a - b; });
      case 2:
        x = Lanes::add_loose(x, y) * (x - y);
        return each([](const Fp& a, const Fp& b) { return (a + b) * (a - b); });
      case 3:
        x = Lanes::sum_of_products({&x, &y, &x, &y, &x, &y}, {&x, &x, &y, &y, &x, &x});
        return each([](const Fp& a, const Fp& b) { return Fp(2) * a * a + Fp(3) * a * b + b * b; });
      case 4:
      case 5:
        x = x - y;
        return each([](const Fp& a, const Fp& b) { return a - b; });
      default:
        x = x + y;
        return each([](const Fp& a, const Fp& b) { return a + b; });
    }
  }

  [[nodiscard]] const Lanes& lanes(std::size_t i) const { return lanes_[i]; }
  [[nodiscard]] const Elements& slow(std::size_t i) const { return slow_[i]; }

 private:
  std::array<Lanes, 2> lanes_;
  std::array<Elements, 2> slow_;
};

TEST_F(LanesTest, GiveBackWhatTheyAreMadeOf) {
  for (int i = 0; i < 200; ++i) {
    const Elements elements = sample_elements();
    EXPECT_EQ(unpack(Lanes(elements)), elements);
  }
}

TEST_F(LanesTest, LongComputationsStayInBounds) {
  for (int round = 0; round < 100; ++round) {
    Computation computation(sample_elements(), sample_elements());
    for (int i = 0; i < 100; ++i) computation.step(random_.below(10), random_.below(2));
    EXPECT_EQ(unpack(computation.lanes(0)), computation.slow(0));
    EXPECT_EQ(unpack(computation.lanes(1)), computation.slow(1));
  }
}

TEST_F(LanesTest, ZerosAreFoundHoweverTheyCameAbout) {
  const Lanes x(Elements{Fp(), Fp(1), Fp(), Fp(2), Fp(3), Fp(4), Fp(5), Fp()});
  EXPECT_EQ(x.zeros(), 0b10000101);
  EXPECT_EQ((x + x - x.doubled()).zeros(), 0xff);
  EXPECT_EQ((x + -x).zeros(), 0xff);
  EXPECT_EQ((-x).zeros(), 0b10000101);
  EXPECT_FALSE(x.is_zero());
  EXPECT_FALSE(x.is_unit());
}

TEST_F(LanesTest, SelectTakesEachLaneFromItsSide) {
  const Elements a = sample_elements();
  const Elements b = sample_elements();
  const Elements selected = unpack(Lanes::select(0b00000110, Lanes(a), Lanes(b)));
  for (std::size_t i = 0; i < a.size(); ++i) EXPECT_EQ(selected[i], i == 1 || i == 2 ? a[i] : b[i]);
}

/// Sixteen pairs, and the scalars of their weights.
class MillerLoopsByEight : public LanesTest {
 protected:
  void SetUp() override {
    LanesTest::SetUp();
    for (std::size_t i = 0; i < 16; ++i) {
      p_.push_back(random_g1(random_));
      q_.push_back(random_g2(random_));
      weights_.push_back({.a = random_.next() | std::uint64_t{1} << 63, .b = random_.next()});
    }
    weights_[3] = {.a = std::uint64_t{1} << 63, .b = 0};
    weights_[4] = {.a = ~std::uint64_t{0}, .b = ~std::uint64_t{0}};
  }

  [[nodiscard]] std::optional<Fp12> product() const {
    std::vector<ScaledPair> pairs;
    for (std::size_t i = 0; i < p_.size(); ++i) {
      pairs.push_back({.k = weights_[i], .p = &p_[i], .q = &q_[i]});
    }
    return miller_loops_by_eight(pairs);
  }

  std::vector<G1> p_;
  std::vector<G2> q_;
  std::vector<Weight> weights_;
};

TEST_F(MillerLoopsByEight, AreTheProductOfThePairings) {
  using F = Mont<BasePrime, Portable>;
  const Fr lambda = *Fr::from_be(
      std::string(8, '\0') +
      "\xb3\xc4\xd7\x9d\x41\xa9\x17\x58\x5b\xfc\x41\x08\x8d\x8d\xaa\xa7\x8b\x17\xea\x66\xb9\x9c\x90"
      "\xdd");
  MillerLoop<F> loop;
  for (std::size_t i = 0; i < p_.size(); ++i) {
    const G1 multiple = (Fr(weights_[i].a) + Fr(weights_[i].b) * lambda) * p_[i];
    loop.add(Affine<F>(multiple), Affine<Ext2<F>>(q_[i]));
  }
  const auto f = product();
  ASSERT_TRUE(f);
  const auto fp6 = [&f](std::size_t i) -> Ext6<F> {
    return {Ext2<F>::of((*f)[i]), Ext2<F>::of((*f)[i + 1]), Ext2<F>::of((*f)[i + 2])};
  };
  EXPECT_EQ(final_exponentiation(Ext12<F>{fp6(0), fp6(3)}), final_exponentiation(loop.run()));
}

TEST_F(MillerLoopsByEight, RefuseAPointOutsideTheSubgroupInAnyLane) {
  for (std::size_t i = 0; i < q_.size(); ++i) {
    const G2 good = std::exchange(q_[i], random_twist_point(random_));
    EXPECT_FALSE(product()) << "in lane " << i;
    q_[i] = good;
  }
  EXPECT_TRUE(product());
}

}  // namespace
}  // namespace vcp::zk

#endif
