// SPDX-License-Identifier: Apache-2.0
#include "tokens/commands.hpp"

#include "server/fixture.hpp"

namespace vcp::server {
namespace {

using TokenCommands = CoordinatorTest;

TEST_F(TokenCommands, ACommandQueuedBehindTheRevocationOfItsTokenDoesNotRun) {
  const CreateToken command{{.role = "submitter", .owner = "ann"}};
  const TokenId id = await(coordinator_->send(command)).value().id;
  const auto before = start(coordinator_->send(submission(spec("ann")), id));
  const auto revoked = start(coordinator_->send(RevokeToken{id}));
  const auto after = start(coordinator_->send(submission(spec("ann")), id));
  EXPECT_TRUE(await(before).has_value());
  EXPECT_TRUE(await(revoked).has_value());
  EXPECT_EQ(await(after).error().code, Code::unauthenticated);
  EXPECT_EQ(coordinator_->statistics().active.pending, 1U);
}

}  // namespace
}  // namespace vcp::server
