// SPDX-License-Identifier: Apache-2.0
#include "tokens/commands.hpp"

#include "server/fixture.hpp"

namespace vcp::server {
namespace {

using TokenCommands = CoordinatorTest;

TEST_F(TokenCommands, ACommandQueuedBehindTheRevocationOfItsTokenDoesNotRun) {
  const CreateToken command{{.role = "submitter", .owner = "ann"}};
  const TokenId id = await(parts_->coordinator.send(command)).value().id;
  const auto before = start(parts_->coordinator.send(submission(spec("ann")), id));
  const auto revoked = start(parts_->coordinator.send(RevokeToken{id}));
  const auto after = start(parts_->coordinator.send(submission(spec("ann")), id));
  EXPECT_TRUE(await(before).has_value());
  EXPECT_TRUE(await(revoked).has_value());
  EXPECT_EQ(await(after).error().code, Code::unauthenticated);
  EXPECT_EQ(parts_->consumers.statistics.read().active.pending, 1U);
}

TEST_F(TokenCommands, AFamilyIsLimitedUntilItsTokensExpire) {
  const TokenId root =
      await(parts_->coordinator.send(CreateToken{{.role = "submitter"}})).value().id;
  const CreateToken child{{.role = "submitter", .parent = root}};
  const TokenId parent = await(parts_->coordinator.send(child)).value().id;
  const auto fill = [&](Transaction& transaction) {
    for (std::size_t i = 1; i < kMaxDescendants; ++i) {
      put_token(transaction, {.id = transaction.next_id<TokenId>(),
                              .expires_at = transaction.now + Duration(1'000),
                              .parent = root});
    }
  };
  ASSERT_TRUE(await(run(fill)).has_value());
  const CreateToken grandchild{{.role = "reader", .parent = parent}};
  EXPECT_EQ(await(parts_->coordinator.send(grandchild)).error().code, Code::conflict);
  clock_.pass(Duration(1'000));
  EXPECT_TRUE(await(parts_->coordinator.send(grandchild)).has_value());
  EXPECT_EQ(parts_->services.views.tokens.descendants(root).size(), 2U);
}

TEST_F(TokenCommands, AnExpiredSignInLinkGivesNoSession) {
  const TokenId root = await(parts_->coordinator.send(CreateToken{{.role = "admin"}})).value().id;
  const CreateToken link{{.secret = sha256("link"),
                          .role = std::string(kSignInRole),
                          .expires_at = clock_.now() + Duration(1'000),
                          .parent = root}};
  ASSERT_TRUE(await(parts_->coordinator.send(link)).has_value());
  clock_.pass(Duration(1'000));
  const SignIn command{.link = sha256("link"), .secret = sha256("session")};
  EXPECT_EQ(await(parts_->coordinator.send(command)).error().code, Code::not_found);
}

}  // namespace
}  // namespace vcp::server
