// SPDX-License-Identifier: Apache-2.0
#include "admission/token_hash.hpp"

#include <gtest/gtest.h>

namespace vcp::http {
namespace {

TEST(TokenHash, FollowsWhatIsSent) {
  TokenHash hash;
  EXPECT_EQ(hash.of("Bearer a"), sha256("a"));
  EXPECT_EQ(hash.of("Bearer a"), sha256("a"));
  EXPECT_EQ(hash.of("Bearer b"), sha256("b"));
  EXPECT_EQ(hash.of("bearer a"), sha256("a"));
}

TEST(TokenHash, NoTokenHasNoneWhateverCameBefore) {
  TokenHash hash;
  EXPECT_EQ(hash.of(""), std::nullopt);
  EXPECT_EQ(hash.of("Bearer a"), sha256("a"));
  EXPECT_EQ(hash.of(""), std::nullopt);
  EXPECT_EQ(hash.of("Bearer "), std::nullopt);
  EXPECT_EQ(hash.of("Basic a"), std::nullopt);
}

TEST(TokenHash, LongTokensAreHashedTooButNotKept) {
  TokenHash hash;
  const std::string token(1000, 'a');
  EXPECT_EQ(hash.of("Bearer " + token), sha256(token));
  EXPECT_EQ(hash.of("Bearer " + token.substr(1)), sha256(token.substr(1)));
}

}  // namespace
}  // namespace vcp::http
