// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/append.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>

namespace vcp {
namespace {

TEST(Append, JoinsPartsOfEveryKind) {
  std::string text = "a";
  append(text, 'b', "cd", std::string("ef"), std::string_view(), Numeral(-12));
  EXPECT_EQ(text, "abcdef-12");
}

TEST(Append, HasRoomForTheLongestNumbers) {
  std::string text;
  append(text, Numeral(std::numeric_limits<std::int64_t>::min()), ' ',
         Numeral(std::numeric_limits<double>::lowest()));
  EXPECT_EQ(text, "-9223372036854775808 -1.7976931348623157e+308");
}

TEST(Append, GrowsGeometrically) {
  std::string text;
  int moves = 0;
  for (int i = 0; i < 100'000; ++i) {
    const std::size_t capacity = text.capacity();
    append(text, 'a');
    if (text.capacity() != capacity) ++moves;
  }
  EXPECT_EQ(text, std::string(100'000, 'a'));
  EXPECT_LT(moves, 20);
}

}  // namespace
}  // namespace vcp
