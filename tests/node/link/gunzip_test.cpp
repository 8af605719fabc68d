// SPDX-License-Identifier: Apache-2.0
#include "link/gunzip.hpp"

#include <gtest/gtest.h>

#include <string>

#include "vcp/base/text/encoding.hpp"

namespace vcp::node {
namespace {

class GunzipTest : public ::testing::Test {
 protected:
  /// The letter "a", 100,000 times.
  const std::string packed_ =
      from_hex(
          "1f8b0800000000000203edc13101000000c2a0aceb5fc21a1e40010000000000000000000000000000000000"
          "0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
          "0000000000000000000000000000000000000000000000000000000000000000000000af0687fae21ba08601"
          "00")
          .value();
  std::string got_;
  const ByteSink sink_ = [this](std::string_view part) {
    got_ += part;
    return Result<>();
  };
};

TEST_F(GunzipTest, InflatesAStreamThatArrivesByteByByte) {
  Gunzip gunzip(100'000);
  for (const char& byte : packed_) ASSERT_TRUE(gunzip.take({&byte, 1}, sink_));
  EXPECT_EQ(got_, std::string(100'000, 'a'));
  EXPECT_EQ(gunzip.take("more", sink_).error().code, Code::corrupt);
}

TEST_F(GunzipTest, StopsAtItsLimit) {
  EXPECT_EQ(Gunzip(99'999).take(packed_, sink_).error().code, Code::unavailable);
  EXPECT_LE(got_.size(), 99'999U);
}

}  // namespace
}  // namespace vcp::node
