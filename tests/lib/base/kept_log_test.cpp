// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/kept_log.hpp"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace vcp {
namespace {

/// Formats a truncated log as "start<omitted>end".
std::string spelled(const KeptLog& log) {
  if (log.omitted == 0) return log.text;
  return std::string(log.text).insert(log.cut_at, "<" + std::to_string(log.omitted) + ">");
}

std::string collected(std::string_view log, std::size_t limit, std::size_t write_bytes = 1) {
  LogBuffer buffer(limit);
  for (std::size_t at = 0; at < log.size(); at += write_bytes) {
    buffer.append(log.substr(at, write_bytes));
  }
  return spelled(std::move(buffer).take());
}

TEST(LogBuffer, ALogOfExactlyTheLimitIsWhole) { EXPECT_EQ(collected("aa€a", 6), "aa€a"); }

TEST(LogBuffer, OneByteMoreIsMissingInTheMiddle) {
  EXPECT_EQ(collected("abcdefg", 6), "abc<1>efg");
}

TEST(LogBuffer, TheSizeOfTheWritesDoesNotMatter) {
  const std::string_view log = "abcdefghijklmnopqrstuvwxyz";
  for (std::size_t size = 1; size <= log.size(); ++size) {
    EXPECT_EQ(collected(log, 7, size), "abc<19>wxyz") << size;
  }
}

TEST(LogBuffer, CutsBetweenCharacters) { EXPECT_EQ(collected("€€€€€", 10), "€<9>€"); }

TEST(LogBuffer, ALimitOfZeroOnlyCounts) { EXPECT_EQ(collected("abc", 0), "<3>"); }

TEST(LogBuffer, ReturnsWhatBelongsToTheStart) {
  LogBuffer buffer(6);
  EXPECT_EQ(buffer.append("ab"), "ab");
  EXPECT_EQ(buffer.append("cd"), "c");
  EXPECT_EQ(buffer.append("ef"), "");
}

TEST(LogAsText, WhatFitsStaysAsItIs) {
  EXPECT_EQ(spelled(as_text({.text = "abcdef"}, 6)), "abcdef");
  EXPECT_EQ(spelled(as_text({.text = "abcdef", .cut_at = 5, .omitted = 9}, 6)), "abcde<9>f");
  EXPECT_EQ(spelled(as_text({.text = "ab\xFFz"}, 6)), "ab\uFFFDz");
}

TEST(LogAsText, ALongLogLosesItsMiddle) {
  EXPECT_EQ(spelled(as_text({.text = "a€€€z"}, 6)), "a<6>€z");
}

TEST(LogAsText, AnExistingCutIsWidened) {
  EXPECT_EQ(spelled(as_text({.text = "abcdefgh", .cut_at = 4, .omitted = 10}, 4)), "ab<14>gh");
  EXPECT_EQ(spelled(as_text({.text = "abcdefgh", .cut_at = 1, .omitted = 10}, 4)), "a<14>fgh");
  EXPECT_EQ(spelled(as_text({.text = "abcdefgh", .cut_at = 7, .omitted = 10}, 4)), "abc<14>h");
}

TEST(LogAsText, MalformedBytesMoveTheCutAndCountOnceWhenOmitted) {
  const KeptLog log{.text = "\xFF\xFF\xFF\xFFxyz", .cut_at = 3, .omitted = 10};
  EXPECT_EQ(spelled(as_text(log, 12)), "\uFFFD\uFFFD<11>\uFFFDxyz");
}

TEST(LogAsText, HalvesOfCharactersDoNotJoinAcrossTheCut) {
  EXPECT_EQ(spelled(as_text({.text = "ä", .cut_at = 1, .omitted = 5})), "\uFFFD<5>\uFFFD");
}

TEST(ShownCut, HasALineOfItsOwn) {
  EXPECT_EQ(with_cut_shown({.text = "ab"}), "ab");
  EXPECT_EQ(with_cut_shown({.text = "ab", .cut_at = 1, .omitted = 7}),
            "a\n[... 7 bytes omitted ...]\nb");
  EXPECT_EQ(with_cut_shown({.text = "a\nb", .cut_at = 2, .omitted = 7}),
            "a\n[... 7 bytes omitted ...]\nb");
}

TEST(ShownCut, MakesRoomBehindTheCut) {
  const KeptLog log{.text = "a" + std::string(50, '.') + "z", .cut_at = 1, .omitted = 7};
  EXPECT_EQ(with_cut_shown(log, 52), "a\n[... 55 bytes omitted ...]\n..z");
}

}  // namespace
}  // namespace vcp
