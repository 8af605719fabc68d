// SPDX-License-Identifier: Apache-2.0
#include "server/fixture.hpp"

namespace vcp::server {
namespace {

class Idempotency : public CoordinatorTest {
 protected:
  static IdempotencyKey idempotency_key(const std::string& key, const std::string& request,
                                        const std::string& owner = "ann") {
    return {.owner = owner, .scope = {}, .key = key, .request = sha256(request)};
  }

  /// Submits a task; the answer shows the state in which it came out of the turn.
  Async<Result<Created>> create(const IdempotencyKey& idempotency_key) {
    return CoordinatorTest::create(submission(spec(idempotency_key.owner)), idempotency_key);
  }

  Async<Result<Created>> create_in_vain(const IdempotencyKey& idempotency_key) {
    const Custom<model::TaskPtr> refuse{
        [](Transaction&) { return fail(Code::conflict, "refused"); }};
    return CoordinatorTest::create(refuse, idempotency_key);
  }

  [[nodiscard]] std::size_t tasks() const {
    return parts_->services.views.tasks.list({}, {}, 100).value().tasks.size();
  }
};

TEST_F(Idempotency, RepeatsTheFirstAnswer) {
  const auto first = await(create(idempotency_key("key", "request"))).value();
  const auto again = await(create(idempotency_key("key", "request"))).value();
  EXPECT_FALSE(first.replayed);
  EXPECT_TRUE(again.replayed);
  EXPECT_EQ(again.response, first.response);
  EXPECT_EQ(tasks(), 1U);
}

TEST_F(Idempotency, RepeatsTheFirstAnswerAfterARestart) {
  const auto first = await(create(idempotency_key("key", "request"))).value();
  open();
  const auto again = await(create(idempotency_key("key", "request"))).value();
  EXPECT_TRUE(again.replayed);
  EXPECT_EQ(again.response, first.response);
  EXPECT_EQ(tasks(), 1U);
}

TEST_F(Idempotency, RepeatsTheFirstAnswerAsItWasThen) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  const auto leased = start(lease("node", Duration(1'000)));
  const auto first = await(create(idempotency_key("key", "request"))).value();
  EXPECT_EQ(first.response.body, "running");
  ASSERT_TRUE(await(report(await(leased).value().at(0))).has_value());
  EXPECT_EQ(await(create(idempotency_key("key", "request"))).value().response.body, "running");
}

TEST_F(Idempotency, RefusesAnotherRequestWithTheKey) {
  ASSERT_TRUE(await(create(idempotency_key("key", "request"))).has_value());
  EXPECT_EQ(await(create(idempotency_key("key", "another"))).error().code, Code::invalid);
  EXPECT_EQ(tasks(), 1U);
}

TEST_F(Idempotency, IsAConflictWhileTheFirstAnswerIsNotDurable) {
  backend_.hold();
  const auto first = start(create(idempotency_key("key", "request")));
  run_until_held();
  const auto second = start(create(idempotency_key("key", "request")));
  settle();
  backend_.release();
  EXPECT_TRUE(await(first).has_value());
  EXPECT_EQ(await(second).error().code, Code::conflict);
  EXPECT_TRUE(await(create(idempotency_key("key", "request"))).value().replayed);
  EXPECT_EQ(tasks(), 1U);
}

TEST_F(Idempotency, IsAConflictWithinATurn) {
  const auto first = start(create(idempotency_key("key", "request")));
  const auto second = start(create(idempotency_key("key", "request")));
  EXPECT_TRUE(await(first).has_value());
  EXPECT_EQ(await(second).error().code, Code::conflict);
  EXPECT_EQ(tasks(), 1U);
}

TEST_F(Idempotency, IsNotUsedUpByARefusedRequest) {
  EXPECT_FALSE(await(create_in_vain(idempotency_key("key", "request"))).has_value());
  const auto created = await(create(idempotency_key("key", "another")));
  ASSERT_TRUE(created.has_value());
  EXPECT_FALSE(created->replayed);
}

TEST_F(Idempotency, IsNotUsedUpByARefusedRequestOfTheSameTurn) {
  const auto refused = start(create_in_vain(idempotency_key("key", "request")));
  const auto created = start(create(idempotency_key("key", "request")));
  EXPECT_FALSE(await(refused).has_value());
  EXPECT_TRUE(await(created).has_value());
}

TEST_F(Idempotency, IsOfEachOwner) {
  const auto anns = await(create(idempotency_key("key", "request", "ann"))).value();
  const auto bobs = await(create(idempotency_key("key", "request", "bob"))).value();
  EXPECT_FALSE(bobs.replayed);
  EXPECT_NE(bobs.response.subject, anns.response.subject);
}

TEST_F(Idempotency, EndsAfterItsTime) {
  ASSERT_TRUE(await(create(idempotency_key("key", "request"))).has_value());
  pass(options_.keep_responses - Duration(1));
  EXPECT_TRUE(await(create(idempotency_key("key", "request"))).value().replayed);
  pass(Duration(1));
  EXPECT_FALSE(await(create(idempotency_key("key", "request"))).value().replayed);
}

TEST_F(Idempotency, LeavesNothingBehindAfterItsTime) {
  ASSERT_TRUE(await(create(idempotency_key("old", "request"))).has_value());
  pass(options_.keep_responses / 2);
  ASSERT_TRUE(await(create(idempotency_key("new", "request"))).has_value());
  EXPECT_EQ(records(store::Table::idempotency), 2U);
  pass(options_.keep_responses / 2);
  while (records(store::Table::idempotency) > 1) ASSERT_TRUE(await(look()).has_value());
  EXPECT_TRUE(await(create(idempotency_key("new", "request"))).value().replayed);
}

}  // namespace
}  // namespace vcp::server
