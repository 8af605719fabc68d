// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/check.hpp"

#include <gtest/gtest.h>

namespace vcp {
namespace {

TEST(Check, EvaluatesItsConditionOnce) {
  int evaluations = 0;
  VCP_CHECK(++evaluations == 1);
  EXPECT_EQ(evaluations, 1);
}

TEST(CheckDeathTest, AbortsAndNamesTheConditionAndItsPlace) {
  const int replicas = 0;
  EXPECT_DEATH(VCP_CHECK(replicas > 0), "check_test.cpp:[0-9]+: .*check failed: replicas > 0");
}

}  // namespace
}  // namespace vcp
