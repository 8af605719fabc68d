// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/plain_text.hpp"

#include <gtest/gtest.h>

#include <string>

namespace vcp {
namespace {

TEST(PlainText, KeepsWhatCanBeRead) {
  for (const char* text : {"", "node-1: 5 % \"done\" \\o/", "Grüße, 東京, 🙂"}) {
    EXPECT_EQ(plain_text(text), text);
  }
}

TEST(PlainText, IsOneLine) {
  EXPECT_EQ(plain_text("a\r\nb\tc"), "a\\r\\nb\\tc");
  EXPECT_EQ(plain_text("a\u2028b\u0085c"), "a\\u2028b\\u0085c");
}

TEST(PlainText, TellsATerminalNothing) {
  EXPECT_EQ(plain_text("\x1b[2Jx\x7f"), "\\x1b[2Jx\\x7f");
  EXPECT_EQ(plain_text("\u009b2J"), "\\u009b2J");
  EXPECT_EQ(plain_text("\u202egpj.exe"), "\\u202egpj.exe");
  EXPECT_EQ(plain_text(std::string_view("a\0b", 3)), "a\\x00b");
}

TEST(PlainText, EscapesWhatIsNoUtf8) { EXPECT_EQ(plain_text("a\xff\x9b b"), "a\\xff\\x9b b"); }

}  // namespace
}  // namespace vcp
