// SPDX-License-Identifier: Apache-2.0
#include "kernels.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <random>
#include <vector>

namespace vcp::fl {
namespace {

struct NarrowType {
  Dtype dtype;
  std::uint16_t not_finite;  ///< the least positive word that is an infinity or a NaN
  std::uint16_t sign;
  double greatest;
};

double value_of(Dtype dtype, std::uint16_t word) {
  double value = 0;
  decode(dtype, reinterpret_cast<const char*>(&word), {&value, 1});
  return value;
}

std::uint16_t word_of(Dtype dtype, double value) {
  std::uint16_t word = 0;
  encode(dtype, {&value, 1}, reinterpret_cast<char*>(&word));
  return word;
}

/// All finite values that are not negative, in increasing order: their words are 0, 1, 2, ….
std::vector<double> non_negative(const NarrowType& type) {
  std::vector<double> values;
  for (std::uint16_t word = 0; word < type.not_finite; ++word) {
    values.push_back(value_of(type.dtype, word));
  }
  return values;
}

class NarrowTypes : public testing::TestWithParam<NarrowType> {};
INSTANTIATE_TEST_SUITE_P(Each, NarrowTypes,
                         testing::Values(NarrowType{Dtype::f16, 0x7c00, 0x8000, 65'504},
                                         NarrowType{Dtype::bf16, 0x7f80, 0x8000, 0x1.fep127},
                                         NarrowType{Dtype::f8_e5m2, 0x7c, 0x80, 57'344},
                                         NarrowType{Dtype::f8_e4m3, 0x7f, 0x80, 448}));

TEST_P(NarrowTypes, EveryFiniteWordComesBack) {
  const NarrowType& type = GetParam();
  for (std::uint16_t word = 0; word < type.not_finite; ++word) {
    ASSERT_EQ(word_of(type.dtype, value_of(type.dtype, word)), word);
    const auto negative = static_cast<std::uint16_t>(word | type.sign);
    ASSERT_EQ(value_of(type.dtype, negative), -value_of(type.dtype, word));
    ASSERT_EQ(word_of(type.dtype, value_of(type.dtype, negative)), negative);
  }
}

TEST_P(NarrowTypes, ValuesIncreaseWithTheirWords) {
  const std::vector<double> values = non_negative(GetParam());
  EXPECT_TRUE(std::ranges::is_sorted(values));
  EXPECT_EQ(values.front(), 0);
  EXPECT_EQ(values.back(), GetParam().greatest);
}

// The slow obvious rounding: the nearer neighbour, and the even one half-way.
TEST_P(NarrowTypes, RoundsOnceToNearestEven) {
  const Dtype dtype = GetParam().dtype;
  const std::vector<double> values = non_negative(GetParam());
  for (std::size_t word = 0; word + 1 < values.size(); ++word) {
    const double middle = (values[word] + values[word + 1]) / 2;
    const std::size_t even = word % 2 == 0 ? word : word + 1;
    ASSERT_EQ(word_of(dtype, middle), even);
    ASSERT_EQ(word_of(dtype, std::nextafter(middle, 0)), word);
    ASSERT_EQ(word_of(dtype, std::nextafter(middle, 1e300)), word + 1);
    ASSERT_EQ(word_of(dtype, -std::nextafter(middle, 0)), word | GetParam().sign);
  }
}

TEST_P(NarrowTypes, OverflowIsNotFinite) {
  const auto& [dtype, not_finite, sign, greatest] = GetParam();
  const std::vector<double> values = non_negative(GetParam());
  const double limit = greatest + (greatest - values[values.size() - 2]) / 2;
  const int last = not_finite - 1;
  EXPECT_EQ(word_of(dtype, std::nextafter(limit, 0)), last);
  EXPECT_EQ(word_of(dtype, limit), last % 2 == 0 ? last : not_finite);
  EXPECT_EQ(word_of(dtype, std::nextafter(limit, 1e300)), not_finite);
  EXPECT_EQ(word_of(dtype, std::numeric_limits<double>::max()), not_finite);
  EXPECT_EQ(word_of(dtype, -2 * limit), not_finite | sign);
}

class AllTypes : public testing::TestWithParam<Dtype> {};
INSTANTIATE_TEST_SUITE_P(Each, AllTypes,
                         testing::Values(Dtype::f8_e5m2, Dtype::f8_e4m3, Dtype::f16, Dtype::bf16,
                                         Dtype::f32, Dtype::c64, Dtype::f64));

TEST_P(AllTypes, CountsWhatIsFiniteBeforeTheFirstThatIsNot) {
  constexpr std::size_t kCount = 3'000;
  const double infinity = std::numeric_limits<double>::infinity();
  for (const std::size_t bad : {0, 1, 1'023, 1'024, 2'047, 2'999}) {
    std::vector<double> values(kCount, 1.5);
    values[bad] = bad % 2 == 0 ? infinity : -infinity;
    std::string raw(kCount * size_of(GetParam()), '\0');
    encode(GetParam(), values, raw.data());
    ASSERT_EQ(count_finite(GetParam(), raw.data(), kCount), bad);
    ASSERT_EQ(count_finite(GetParam(), raw.data(), bad), bad);
  }
}

// 0.1·a + 0.2·b with cancellation, where plain doubles lose what is asked for.
TEST(Accumulate, F64KeepsTwiceThePrecision) {
  const std::vector<double> terms = {1e16, 3.25, -1e16, 1.0 / 3};
  double sum = 0;
  double error = 0;
  for (const double term : terms) {
    accumulate(Dtype::f64, reinterpret_cast<const char*>(&term), 0.125, {{&sum, 1}, {&error, 1}});
  }
  divide(Dtype::f64, {{&sum, 1}, {&error, 1}}, 0.125);
  EXPECT_NEAR(sum, 3.25 + 1.0 / 3, 0x1p-51);
}

TEST(Accumulate, F64ProductsAreNotRounded) {
  std::mt19937_64 random(2);
  std::uniform_real_distribution<double> uniform(-1, 1);
  for (int i = 0; i < 1'000; ++i) {
    const double coefficient = uniform(random);
    const double value = uniform(random);
    double sum = 0;
    double error = 0;
    accumulate(Dtype::f64, reinterpret_cast<const char*>(&value), coefficient,
               {{&sum, 1}, {&error, 1}});
    ASSERT_EQ(sum, coefficient * value);
    ASSERT_NEAR(error, std::fma(coefficient, value, -sum), 0x1p-106);
  }
}

TEST(Divide, AMeanStaysFinite) {
  double sum = std::numeric_limits<double>::max();
  double error = 0;
  divide(Dtype::f64, {{&sum, 1}, {&error, 1}}, std::nextafter(1.0, 0.0));
  EXPECT_EQ(sum, std::numeric_limits<double>::max());
}

TEST(AccumulateTruncated, CutsTowardsZero) {
  const std::vector<double> values = {1.9, -1.9, 0.4, -0.4, 7};
  std::vector<double> sum(values.size(), 10);
  accumulate_truncated(values, 2, sum);
  EXPECT_EQ(sum, (std::vector<double>{13, 7, 10, 10, 24}));
}

TEST(Norms, EqualTheObviousSums) {
  std::mt19937_64 random(3);
  std::normal_distribution<double> normal;
  for (const std::size_t count : {0, 1, 15, 16, 17, 1'000}) {
    std::vector<double> a(count);
    std::vector<double> b(count);
    double l1 = 0;
    double l2 = 0;
    double distance = 0;
    for (std::size_t i = 0; i < count; ++i) {
      a[i] = normal(random);
      b[i] = normal(random);
      l1 += std::fabs(a[i]);
      l2 += a[i] * a[i];
      distance += (a[i] - b[i]) * (a[i] - b[i]);
    }
    EXPECT_NEAR(sum_of_magnitudes(a), l1, 1e-12 * l1);
    EXPECT_NEAR(sum_of_squares(a), l2, 1e-12 * l2);
    EXPECT_NEAR(squared_distance(a, b), distance, 1e-12 * distance);
  }
}

}  // namespace
}  // namespace vcp::fl
