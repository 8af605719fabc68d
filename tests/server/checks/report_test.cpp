// SPDX-License-Identifier: Apache-2.0
#include "checks/report.hpp"

#include <gtest/gtest.h>

#include <boost/math/distributions/hypergeometric.hpp>
#include <cstdint>

#include "vcp/base/random.hpp"

namespace vcp::server {
namespace {

Check finished_check(const CheckCounts& counts) {
  return {.stage = {.is_set = true}, .status = CheckStatus::finished, .counts = counts};
}

double chance_of_no_wrong_row(std::uint32_t rows, std::uint32_t sample, std::uint32_t wrong) {
  if (wrong + sample > rows) return 0;
  return boost::math::pdf(boost::math::hypergeometric(wrong, sample, rows), 0);
}

TEST(CheckReport, HasTheExactBoundOfASampleWithoutReplacement) {
  SeededRandom random(1);
  for (int i = 0; i < 200; ++i) {
    const auto rows = static_cast<std::uint32_t>(2 + random.below(5'000));
    const auto sample = static_cast<std::uint32_t>(1 + random.below(rows / 2));
    const std::uint32_t most = most_wrong_rows(rows, sample);
    EXPECT_GT(chance_of_no_wrong_row(rows, sample, most), 0.05 - 1e-9) << rows << ' ' << sample;
    EXPECT_LE(chance_of_no_wrong_row(rows, sample, most + 1), 0.05 + 1e-9) << rows << ' ' << sample;
  }
}

TEST(CheckReport, SaysWhatASampleShows) {
  EXPECT_EQ(summary_of(finished_check({.rows = 50'000, .drawn = 300, .right = 300})),
            "300 of 50,000 rows are right, so with 95 % confidence fewer than 1 % are wrong.");
  EXPECT_EQ(summary_of(finished_check({.rows = 20, .drawn = 20, .right = 20})),
            "All 20 rows are right.");
}

TEST(CheckReport, StatesNoConfidenceUnlessEveryDrawnRowIsRight) {
  const Check partial = finished_check({.rows = 900, .drawn = 30, .right = 29, .not_compared = 1});
  EXPECT_EQ(verdict_of(partial), CheckVerdict::unfinished);
  EXPECT_FALSE(max_wrong_of(partial));
  const Check known = finished_check({.rows = 900, .known_wrong = 1, .drawn = 30, .right = 30});
  EXPECT_EQ(verdict_of(known), CheckVerdict::wrong);
  EXPECT_FALSE(max_wrong_of(known));
}

}  // namespace
}  // namespace vcp::server
