// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/utf8_text.hpp"

#include <gtest/gtest.h>

namespace vcp {
namespace {

TEST(Utf8Text, EachMalformedByteBecomesAReplacementCharacter) {
  EXPECT_EQ(valid_utf8("ä\xFF\xE2\x82z😀"), "ä\uFFFD\uFFFD\uFFFDz😀");
}

TEST(Utf8Text, APrefixEndsBetweenCharacters) {
  EXPECT_EQ(utf8_prefix("a😀b", 4), "a");
  EXPECT_EQ(utf8_prefix("a😀b", 5), "a😀");
  EXPECT_EQ(utf8_prefix("a😀b", 99), "a😀b");
}

TEST(Utf8Text, ASuffixBeginsBetweenCharacters) {
  EXPECT_EQ(utf8_suffix("a😀b", 0), "");
  EXPECT_EQ(utf8_suffix("a😀b", 4), "b");
  EXPECT_EQ(utf8_suffix("a😀b", 5), "😀b");
  EXPECT_EQ(utf8_suffix("a😀b", 99), "a😀b");
}

TEST(Utf8Text, AMalformedByteCountsAsItsReplacement) {
  EXPECT_EQ(utf8_prefix("\xFF\xFF\xFF", 8), "\xFF\xFF");
  EXPECT_EQ(utf8_suffix("\xFF\xFF\xFF", 8), "\xFF\xFF");
}

TEST(Utf8Text, OnlyPartsOfCharactersAreRemoved) {
  EXPECT_EQ(without_partial_end("a\xF0\x9F\x98"), "a");
  EXPECT_EQ(without_partial_end("a😀"), "a😀");
  EXPECT_EQ(without_partial_end("a\xFF"), "a\xFF");
  EXPECT_EQ(without_partial_start("\x9F\x98\x80z"), "z");
  EXPECT_EQ(without_partial_start("😀z"), "😀z");
}

}  // namespace
}  // namespace vcp
