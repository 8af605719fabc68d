// SPDX-License-Identifier: Apache-2.0
#include "release.hpp"

#include <gtest/gtest.h>

#include "vcp/base/version.hpp"

namespace vcp::node {
namespace {

TEST(Release, ComparesByNumbers) {
  EXPECT_GT(parse_release("0.10.0"), parse_release("0.9.12"));
  EXPECT_GT(parse_release("1.0.0"), parse_release("0.10.0"));
}

TEST(Release, HasExactlyThreeNumbers) {
  for (const char* text : {"", "1.2", "1.2.3.4", "1..3", "1.2.3\n", "-1.2.3", "1.2.99999999999"}) {
    EXPECT_FALSE(parse_release(text)) << text;
  }
}

TEST(Release, OfThisProgramCanBeCompared) { EXPECT_TRUE(parse_release(kVersion)); }

}  // namespace
}  // namespace vcp::node
