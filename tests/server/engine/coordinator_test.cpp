// SPDX-License-Identifier: Apache-2.0
#include "engine/coordinator.hpp"

#include "content/commands.hpp"
#include "server/fixture.hpp"

namespace vcp::server {
namespace {

using model::TaskPtr;
using model::TaskStatus;

TEST_F(CoordinatorTest, AnswersAWriteOnceItIsDurable) {
  backend_.hold();
  const auto submitted = start(submit());
  run_until_held();
  EXPECT_FALSE(submitted->has_value());
  backend_.release();
  EXPECT_TRUE(await(submitted).has_value());
}

TEST_F(CoordinatorTest, AnswersAReadOfWhatIsNotDurableOnceItIs) {
  backend_.hold();
  const auto submitted = start(submit());
  run_until_held();
  const TaskPage page = parts_->services.views.tasks.list({}, {}, 10).value();
  ASSERT_EQ(page.tasks.size(), 1U);
  const auto shown = start(parts_->coordinator.durable(page.tasks.front()->commit));
  settle();
  EXPECT_FALSE(shown->has_value());
  backend_.release();
  EXPECT_TRUE(await(shown).has_value());
}

TEST_F(CoordinatorTest, AnswersACommandOnceWhatItSawIsDurable) {
  backend_.hold();
  const auto submitted = start(submit());
  run_until_held();
  const auto looked = start(look());
  const auto all = start(parts_->coordinator.durable_now());
  settle();
  EXPECT_FALSE(looked->has_value());
  EXPECT_FALSE(all->has_value());
  backend_.release();
  EXPECT_TRUE(await(looked).has_value());
  EXPECT_TRUE(await(all).has_value());
}

TEST_F(CoordinatorTest, AnswersAReadOfWhatIsDurableWhileAnotherCommitIsHeldUp) {
  const TaskPtr task = await(submit()).value();
  backend_.hold();
  const auto submitted = start(submit());
  run_until_held();
  const auto shown = start(parts_->coordinator.durable(task->commit));
  settle();
  EXPECT_TRUE(shown->has_value());
}

TEST_F(CoordinatorTest, PutsWhatWaitsIntoOneCommit) {
  const auto first = start(submit());
  const auto second = start(submit());
  const TaskPtr earlier = await(first).value();
  const TaskPtr later = await(second).value();
  EXPECT_LT(earlier->id, later->id);
  EXPECT_EQ(earlier->commit, later->commit);
}

TEST_F(CoordinatorTest, GivesTheErrorOfACommandAndWritesNothing) {
  const Custom<> refuse{[](Transaction&) { return fail(Code::conflict, "not like this"); }};
  const auto refused = await(parts_->coordinator.send(refuse));
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().message, "not like this");
  EXPECT_EQ(store::last_commit(backend_), 0U);
}

TEST_F(CoordinatorTest, RefusesACommandWhenTheQueueIsFull) {
  options_.max_queued_commands = 2;
  open();
  const auto first = start(submit());
  const auto second = start(submit());
  const auto third = start(submit());
  const auto refused = await(third);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_TRUE(await(first).has_value());
  EXPECT_TRUE(await(second).has_value());
  EXPECT_TRUE(await(submit()).has_value());
}

TEST_F(CoordinatorTest, RendersACreationAfterItsPlacement) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  const auto leased = start(lease("node", Duration(60'000)));
  settle();
  const auto created = await(create(submission(spec("ann"))));
  ASSERT_TRUE(created.has_value());
  EXPECT_EQ(created->response.body, "running");
  EXPECT_EQ(await(leased).value().size(), 1U);
}

TEST_F(CoordinatorTest, GivesEachOfSeveralCreationsItsOutcomeInOrder) {
  const auto yielding = [](const Result<std::string>& body) {
    return Custom<std::string>{[body](Transaction&) { return body; }};
  };
  std::vector<Result<Custom<std::string>>> commands{
      yielding("first"), yielding(fail(Code::invalid, "empty")), yielding("third")};
  const auto render = [](const std::string& body) {
    return StoredResponse{.status = 201, .body = body, .subject = {}};
  };
  std::vector<Creation> creations;
  creations.reserve(commands.size());
  for (auto& command : commands)
    creations.emplace_back(command, render, std::nullopt, std::nullopt);
  const auto outcomes = await(parts_->coordinator.create_all(std::move(creations), [] {}));
  ASSERT_TRUE(outcomes.has_value());
  ASSERT_EQ(outcomes->size(), 3U);
  EXPECT_EQ((*outcomes)[0]->response.body, "first");
  EXPECT_EQ((*outcomes)[1].error().message, "empty");
  EXPECT_EQ((*outcomes)[2]->response.body, "third");
}

TEST_F(CoordinatorTest, RefusesATokenThatWasRevokedEarlierInTheTurn) {
  const auto command = [](Transaction& transaction) {
    const TokenId id = transaction.next_id<TokenId>();
    put_token(transaction, {.id = id, .role = "submitter", .owner = "ann"});
    EXPECT_TRUE(transaction.check_token(id));
    EXPECT_FALSE(transaction.check_token(transaction.next_id<TokenId>()));
    erase_token(transaction, id);
    EXPECT_FALSE(transaction.check_token(id));
  };
  EXPECT_TRUE(await(run(command)).has_value());
}

TEST_F(CoordinatorTest, FindsNoModuleThatWasDeletedEarlierInTheTurnOrIsAnothers) {
  const Digest digest = parts_->services.contents.put("module")->digest();
  const auto command = [&](Transaction& transaction) {
    const Module module{.digest = digest,
                        .owner = "ann",
                        .size = 6,
                        .description = "{}",
                        .created_at = transaction.now};
    put_module(transaction, module);
    EXPECT_TRUE(transaction.has_module("ann", digest));
    EXPECT_FALSE(transaction.has_module("bob", digest));
    EXPECT_TRUE(transaction.has_module("ann", digest));
    erase_module(transaction, module);
    EXPECT_FALSE(transaction.has_module("ann", digest));
  };
  EXPECT_TRUE(await(run(command)).has_value());
}

Async<bool> is_there_after(Async<Result<TaskPtr>> submission,
                           Pending<Result<std::vector<scheduler::Offer>>> leased) {
  const Result<TaskPtr> task = co_await std::move(submission);
  co_return task.has_value() && leased->has_value();
}

TEST_F(CoordinatorTest, AnswersAWaitingNodeBeforeTheSubmitter) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  const auto leased = start(lease("node", Duration(60'000)));
  settle();
  EXPECT_TRUE(await(is_there_after(submit(), leased)));
}

TEST_F(CoordinatorTest, CountsActiveAndEndedTasks) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  completed_task();
  const TaskPtr cancelled = await(submit()).value();
  ASSERT_TRUE(await(cancel(cancelled->id)).has_value());
  ASSERT_TRUE(await(submit()).has_value());
  const Statistics statistics = parts_->consumers.statistics.read();
  EXPECT_EQ(statistics.active.pending, 1U);
  EXPECT_EQ(statistics.active.running, 0U);
  EXPECT_EQ(statistics.ended.completed, 1U);
  EXPECT_EQ(statistics.ended.cancelled, 1U);
}

TEST_F(CoordinatorTest, AnswersAReportOnATaskThatEndedLongAgoAsTheFirst) {
  options_.keep_ended_in_memory = 0;
  open();
  ASSERT_TRUE(await(add_node("node")).has_value());
  ASSERT_TRUE(await(submit()).has_value());
  const Offers offers = await(lease("node")).value();
  ASSERT_EQ(offers.size(), 1U);
  ASSERT_TRUE(await(report(offers[0])).has_value());
  completed_task();  // and the first one leaves memory
  const auto again = await(report(offers[0]));
  ASSERT_TRUE(again.has_value());
  EXPECT_EQ((*again)->id, offers[0].task->id);
  EXPECT_EQ(await(report(offers[0], RunStatus::trap)).error().code, Code::conflict);
}

TEST_F(CoordinatorTest, RefusesToCancelWhatHasEnded) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  const TaskPtr task = completed_task();
  EXPECT_EQ(await(cancel(task->id)).error().code, Code::conflict);
  EXPECT_EQ(await(cancel(TaskId{})).error().code, Code::not_found);
}

TEST_F(CoordinatorTest, RemovesContentOnceTheLastReferenceIsGone) {
  options_.pool_threads = 1;
  open();
  std::optional<Contents::Pin> pin(parts_->services.contents.put("bytes").value());
  const Digest digest = pin->digest();
  const Blob blob{.digest = digest, .owner = "ann", .size = 5, .created_at = clock_.now()};
  ASSERT_TRUE(await(parts_->coordinator.send(PutBlob{blob, std::move(*pin)})).has_value());
  pin.reset();
  EXPECT_NE(parts_->services.views.blobs.find("ann", digest), nullptr);
  EXPECT_EQ(records(store::Table::content), 1U);

  backend_.hold();
  const auto erased = start(parts_->coordinator.send(DeleteBlob{"ann", digest}));
  run_until_held();
  EXPECT_TRUE(files_.size(digest).has_value()) << "the erasure is not durable yet";
  backend_.release();
  ASSERT_TRUE(await(erased).has_value());

  // The pool's one thread comes to this after the removal.
  const auto look = [&] { return Result<bool>(files_.size(digest).has_value()); };
  EXPECT_EQ(await(parts_->services.pools.quick.run(look)), false);
  EXPECT_EQ(parts_->services.views.blobs.find("ann", digest), nullptr);
  EXPECT_EQ(records(store::Table::content), 0U);
}

TEST_F(CoordinatorTest, RefusesWorkWhenThePoolIsFull) {
  options_.max_pool_queue = 0;
  open();
  const auto work = [] { return Result<int>(1); };
  EXPECT_EQ(await(parts_->services.pools.quick.run(work)).error().code, Code::unavailable);
  EXPECT_EQ(await(parts_->services.pools.quick.carry_on(work)), 1);
  EXPECT_EQ(parts_->services.pools.quick.load(), 0U);
}

}  // namespace
}  // namespace vcp::server
