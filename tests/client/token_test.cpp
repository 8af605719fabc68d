// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/token.hpp"

#include <gtest/gtest.h>

namespace vcp::client {
namespace {

using namespace std::string_view_literals;

TEST(Token, IsFoundHoweverItIsKept) {
  for (const std::string_view text :
       {"vcp_1f"sv, "vcp_1f\n"sv, " vcp_1f \r\n"sv, "\xef\xbb\xbfvcp_1f\r\n"sv, "\"vcp_1f\"\n"sv,
        "Bearer vcp_1f"sv, "\nvcp_1f\nof the administrator\n"sv,
        "\xff\xfev\0c\0p\0_\0"
        "1\0f\0\r\0\n\0"sv}) {
    EXPECT_EQ(find_token(text), "vcp_1f") << text;
  }
}

TEST(Token, WithoutAFingerprintIsItsSecret) {
  EXPECT_EQ(parse_token("vcp_1f"), Token{.secret = "vcp_1f"});
  EXPECT_EQ(to_text(Token{.secret = "vcp_1f"}), "vcp_1f");
}

TEST(Token, CarriesAFingerprint) {
  const Token token{.secret = "vcp_1f", .authority = sha256("")};
  const std::string text = to_text(token);
  EXPECT_EQ(
      text,
      "vcpca_e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855_vcp_1f_8c047302");
  EXPECT_EQ(parse_token(text), token);
}

TEST(Token, IsRefusedWhereverItIsCutOff) {
  const std::string text = to_text({.secret = "vcp_" + sha256("").hex(), .authority = sha256("a")});
  for (std::size_t size = "vcpca_"sv.size(); size < text.size(); ++size) {
    const auto parsed = parse_token(text.substr(0, size));
    ASSERT_FALSE(parsed) << size;
    EXPECT_TRUE(parsed.error().message.starts_with("the token is cut off")) << size;
  }
}

TEST(Token, IsRefusedWhereverItIsDamaged) {
  const std::string text = to_text({.secret = "vcp_1f", .authority = sha256("a")});
  for (std::size_t at = "vcpca_"sv.size(); at < text.size(); ++at) {
    std::string damaged = text;
    damaged[at] = text[at] == '0' ? '1' : '0';
    EXPECT_FALSE(parse_token(damaged)) << at;
  }
}

TEST(Token, OfNothingIsNone) {
  EXPECT_EQ(find_token(""), "");
  EXPECT_EQ(find_token("\xef\xbb\xbf\r\n"), "");
}

TEST(Token, FileWithoutOneIsNamed) {
  const std::string remedy = ". Save a token there, such as one from `vcp tokens create`";
  EXPECT_EQ(read_token_file("/dev/null").error().message, "/dev/null: contains no token" + remedy);
  EXPECT_EQ(read_token_file("/no/token").error().message,
            "/no/token: No such file or directory" + remedy);
}

}  // namespace
}  // namespace vcp::client
