// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/accountant.hpp"

#include <gtest/gtest.h>

#include <cmath>
#include <limits>

namespace vcp::fl {
namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

TEST(GaussianEpsilon, OneRelease) { EXPECT_NEAR(gaussian_epsilon(1, 1, 1e-5), 4.3771781, 1e-7); }

TEST(GaussianEpsilon, TwoReleases) {
  EXPECT_NEAR(gaussian_epsilon(0.7, 2, 1e-5), 10.1224946, 1e-7);
}

TEST(GaussianEpsilon, MeetsDeltaFromAbove) {
  for (const double z : {0.01, 0.5, 2.0, 50.0}) {
    const double epsilon = gaussian_epsilon(z, 1, 1e-7);
    EXPECT_LE(gaussian_delta(z, epsilon), 1e-7);
    ASSERT_GT(epsilon, 0);
    EXPECT_GT(gaussian_delta(z, epsilon * (1 - 1e-9)), 1e-7 * (1 - 1e-6));
  }
}

TEST(GaussianEpsilon, IsZeroForNoRelease) { EXPECT_EQ(gaussian_epsilon(1, 0, 1e-5), 0); }

TEST(GaussianEpsilon, IsInfiniteForNoiseThatIsNone) {
  for (const double z : {0.0, -1.0, kInfinity, std::nan("")}) {
    EXPECT_EQ(gaussian_epsilon(z, 1, 1e-5), kInfinity);
    EXPECT_EQ(laplace_epsilon(z, 1), kInfinity);
  }
}

TEST(GaussianEpsilon, IsInfiniteForADeltaThatIsNone) {
  for (const double delta : {0.0, 1.0, -1.0, std::nan("")}) {
    EXPECT_EQ(gaussian_epsilon(1, 1, delta), kInfinity);
  }
}

TEST(LaplaceEpsilon, AddsUp) { EXPECT_DOUBLE_EQ(laplace_epsilon(4, 10), 2.5); }

TEST(Multiplier, MakesAllRoundsFitAndNotOneMore) {
  for (const double epsilon : {0.1, 1.0, 8.0}) {
    for (const std::uint64_t rounds : {1, 7, 300}) {
      const double gaussian = gaussian_multiplier(epsilon, rounds, 1e-5).value();
      EXPECT_LE(gaussian_epsilon(gaussian, rounds, 1e-5), epsilon);
      EXPECT_GT(gaussian_epsilon(gaussian, rounds + 1, 1e-5), epsilon);
      const double laplace = laplace_multiplier(epsilon, rounds).value();
      EXPECT_LE(laplace_epsilon(laplace, rounds), epsilon);
      EXPECT_GT(laplace_epsilon(laplace, rounds + 1), epsilon);
    }
  }
}

TEST(Multiplier, IsTight) {
  const double z = gaussian_multiplier(2, 10, 1e-5).value();
  EXPECT_GT(gaussian_epsilon(z * (1 - 1e-9), 10, 1e-5), 2);
}

TEST(Multiplier, RefusesWhatIsNotPositive) {
  EXPECT_FALSE(gaussian_multiplier(0, 1, 1e-5));
  EXPECT_FALSE(gaussian_multiplier(1, 0, 1e-5));
  EXPECT_FALSE(gaussian_multiplier(1, 1, 0));
  EXPECT_FALSE(gaussian_multiplier(std::nan(""), 1, 1e-5));
  EXPECT_FALSE(laplace_multiplier(-1, 1));
}

}  // namespace
}  // namespace vcp::fl
