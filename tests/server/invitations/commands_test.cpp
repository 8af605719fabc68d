// SPDX-License-Identifier: Apache-2.0
#include "invitations/commands.hpp"

#include "server/fixture.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::server {
namespace {

class Inviting : public CoordinatorTest {
 protected:
  static constexpr std::chrono::hours kValidFor{1};

  InvitationId invite(std::string_view secret) {
    const CreateInvitation command{
        {.secret = sha256(secret), .owner = "guest", .expires_at = clock_.now() + kValidFor}};
    return await(parts_->coordinator.send(command)).value().id;
  }

  /// Redeems an invitation as its route does, with the node's name as the Idempotency-Key.
  Result<Created> redeem(const InvitationId& id, const std::string& name) {
    Result<RedeemInvitation> command =
        RedeemInvitation{.id = id, .registration = {.node = registration(name)}};
    const auto render = [](const model::NodePtr& node) {
      return StoredResponse{.status = 201, .body = node->registration.owner, .subject = {}};
    };
    const IdempotencyKey key{.owner = {}, .scope = id.to_string(), .key = name, .request = {}};
    return await(parts_->coordinator.create(command, render, std::nullopt, key));
  }

  [[nodiscard]] const InvitationRegistry& invitations() const {
    return parts_->services.views.invitations;
  }
};

TEST_F(Inviting, TheNodeBelongsToTheInvitationsOwner) {
  EXPECT_EQ(redeem(invite("secret"), "node").value().response.body, "guest");
}

TEST_F(Inviting, AnInvitationEndsAtItsExpiry) {
  const InvitationId id = invite("secret");
  pass(kValidFor);
  EXPECT_EQ(redeem(id, "node").error().code, Code::forbidden);
}

TEST_F(Inviting, ALostResponseIsReplayedAfterARestartAndTheExpiry) {
  const InvitationId id = invite("secret");
  ASSERT_TRUE(redeem(id, "node").has_value());
  open();
  pass(kValidFor);
  EXPECT_TRUE(redeem(id, "node").value().replayed);
  EXPECT_EQ(invitations().find(sha256("secret"))->joined, 1U);
}

TEST_F(Inviting, ARevokedInvitationReplaysNothing) {
  const InvitationId id = invite("secret");
  ASSERT_TRUE(redeem(id, "node").has_value());
  ASSERT_TRUE(await(parts_->coordinator.send(RevokeInvitation{id})).has_value());
  EXPECT_EQ(redeem(id, "node").error().code, Code::not_found);
}

TEST_F(Inviting, ANewInvitationDeletesThoseThatExpiredLongAgo) {
  const InvitationId old = invite("old");
  pass(kKeepExpiredInvitations);
  const InvitationId recent = invite("recent");
  ASSERT_NE(invitations().find(old), nullptr);
  pass(kValidFor);
  invite("new");
  open();
  EXPECT_EQ(invitations().find(old), nullptr);
  EXPECT_NE(invitations().find(recent), nullptr);
}

TEST(StoredInvitation, OfVersion5IsRead) {
  const std::string id(32, '1');
  const std::string secret = sha256("secret").hex();
  const auto bytes = from_hex("05" + id + secret + "016f016e016903020709");
  const Invitation expected{.id = *InvitationId::parse("11111111-1111-1111-1111-111111111111"),
                            .secret = sha256("secret"),
                            .owner = "o",
                            .name = "n",
                            .inviter = "i",
                            .max_nodes = 3,
                            .joined = 2,
                            .created_at = Time(Duration(7)),
                            .expires_at = Time(Duration(9))};
  EXPECT_EQ(decode_invitation(*bytes).value(), expected);
}

}  // namespace
}  // namespace vcp::server
