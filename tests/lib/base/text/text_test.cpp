// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/text.hpp"

#include <gtest/gtest.h>

#include <string>

#include "vcp/base/json.hpp"

namespace vcp {
namespace {

using namespace std::string_literals;

/// {"é": "𝄞"} in UTF-16. The first character takes two bytes in UTF-8; the second is a surrogate
/// pair.
const std::u16string kText = u"{\"\u00e9\": \"\U0001d11e\"}";
const std::string kUtf8 = "{\"\u00e9\": \"\U0001d11e\"}";

std::string utf16(const std::u16string& text, bool little_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const char low = static_cast<char>(unit & 0xff);
    const char high = static_cast<char>(unit >> 8);
    bytes += little_endian ? low : high;
    bytes += little_endian ? high : low;
  }
  return bytes;
}

std::string read(const std::string& bytes) {
  std::string converted;
  return std::string(as_utf8(bytes, converted));
}

TEST(AsUtf8, LeavesAPlainTextAsItIs) {
  const std::string text = R"({"a": 1})";
  std::string converted;
  EXPECT_EQ(as_utf8(text, converted).data(), text.data());
}

TEST(AsUtf8, TakesTheMarkAway) { EXPECT_EQ(read("\xEF\xBB\xBF" + kUtf8), kUtf8); }

TEST(AsUtf8, ConvertsUtf16InEitherOrderWithAMarkOrWithout) {
  for (const bool little_endian : {true, false}) {
    EXPECT_EQ(read(utf16(kText, little_endian)), kUtf8);
    EXPECT_EQ(read(utf16(u"\uFEFF" + kText, little_endian)), kUtf8);
  }
}

TEST(AsUtf8, LeavesWhatIsNoUtf16AsItIs) {
  for (const std::string& bytes : {""s, "7"s, "\xFF\xFE\x00"s, "\xFF\xFE\x00\xD8"s, "7\0\0\0\0"s,
                                   "\xFF\xFE\x00\xDC\x00\xD8"s}) {
    EXPECT_EQ(read(bytes), bytes);
  }
}

TEST(JsonDocument, NamesAnEncodingThatItDoesNotRead) {
  json::Document document;
  EXPECT_EQ(document.parse("\xEF\xBB\xBF{}").error().message,
            "malformed JSON: the text has a byte-order mark; save it as plain UTF-8");
  EXPECT_EQ(document.parse(utf16(kText, true)).error().message,
            "malformed JSON: the text is UTF-16; save it as plain UTF-8");
}

}  // namespace
}  // namespace vcp
