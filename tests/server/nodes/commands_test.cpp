// SPDX-License-Identifier: Apache-2.0
#include "nodes/commands.hpp"

#include "server/fixture.hpp"
#include "tokens/commands.hpp"

namespace vcp::server {
namespace {

class Registering : public CoordinatorTest {
 protected:
  TokenId join_token(std::uint32_t max_nodes) {
    const CreateToken command{{.role = "join", .owner = "ann", .max_nodes = max_nodes}};
    return await(parts_->coordinator.send(command)).value().id;
  }

  /// Registers a node as POST /nodes does, with the secret as its future token.
  Result<Created> join(const std::string& id, std::string_view secret,
                       std::optional<TokenId> token = {}) {
    Result<RegisterNode> command = RegisterNode{.node = registration(id), .secret = sha256(secret)};
    command->node.joined_with = token;
    const auto render = [](const model::NodePtr& node) {
      return StoredResponse{.status = 201, .body = {}, .subject = node->id().value};
    };
    const IdempotencyKey key{.owner = "ann", .scope = id, .key = "key", .request = {}};
    return await(parts_->coordinator.create(command, render, token, key));
  }

  [[nodiscard]] bool is_valid(std::string_view secret) const {
    return parts_->services.views.tokens.authenticate(sha256(secret), clock_.now()) != nullptr;
  }
};

TEST_F(Registering, AgainWithTheSameKeyReplacesTheToken) {
  ASSERT_TRUE(join("node", "lost").has_value());
  EXPECT_TRUE(join("node", "received").value().replayed);
  EXPECT_FALSE(is_valid("lost"));
  EXPECT_TRUE(is_valid("received"));
}

TEST_F(Registering, AgainGivesNoTokenForAnotherNodeWithTheSameId) {
  ASSERT_TRUE(join("node", "first").has_value());
  ASSERT_TRUE(await(parts_->coordinator.send(RemoveNode{{"node"}})).has_value());
  pass(Duration(1));
  ASSERT_TRUE(await(add_node("node")).has_value());
  EXPECT_EQ(join("node", "second").error().code, Code::conflict);
  EXPECT_FALSE(is_valid("second"));
}

TEST_F(Registering, TheLocalNodeRevokesATokenIssuedForItsName) {
  ASSERT_TRUE(join("local", "secret").has_value());
  ASSERT_TRUE(await(add_node("local")).has_value());
  EXPECT_FALSE(is_valid("secret"));
}

TEST_F(Registering, StopsAtTheJoinTokensLimitUntilANodeIsRemoved) {
  const TokenId token = join_token(1);
  ASSERT_TRUE(join("first", "1", token).has_value());
  EXPECT_EQ(join("second", "2", token).error().code, Code::forbidden);
  ASSERT_TRUE(await(parts_->coordinator.send(RemoveNode{{"first"}})).has_value());
  EXPECT_TRUE(join("second", "2", token).has_value());
}

}  // namespace
}  // namespace vcp::server
