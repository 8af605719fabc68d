// SPDX-License-Identifier: Apache-2.0
#include "training/commands.hpp"

#include <set>

#include "server/fixture.hpp"
#include "training/editor.hpp"

namespace vcp::server {
namespace {

constexpr Duration kRoundTimeout{200};

/// A running job that wants two updates per round and needs one. Its files do not exist, so a round
/// that closes fails to aggregate.
class FlCommands : public CoordinatorTest {
 protected:
  void SetUp() override {
    const FlTerms terms{.strategy = {.name = "fedavg"},
                        .min_clients = 1,
                        .target_clients = 2,
                        .round_timeout_ms = kRoundTimeout.count()};
    id_ = await(parts_->coordinator.send(CreateFlJob{"ann", terms})).value().job->id;
    ASSERT_TRUE(await(parts_->coordinator.send(SetFlModel{id_, {sha256("model"), 5}})).has_value());
  }

  Result<Stored<FlUpdate>> send_update(std::string_view bytes) {
    const FlUpdate update{.client = "client", .round = 1, .file = {sha256(bytes), bytes.size()}};
    return await(parts_->coordinator.send(AcceptFlUpdate{id_, update}));
  }

  /// Restarts with a command queue that is always full, and lets the round's deadline pass.
  void time_out_with_full_queue() {
    options_.max_queued_commands = 0;
    open();
    settle();
    clock_.pass(kRoundTimeout);
  }

  [[nodiscard]] const FlJobs& jobs() const { return parts_->services.views.fl_jobs; }
  [[nodiscard]] FlJob job() const { return *jobs().find(id_)->job; }

  FlJobId id_;
};

TEST_F(FlCommands, ARoundTimesOutEvenIfTheQueueIsFull) {
  time_out_with_full_queue();
  run_until([this] { return job().extended; });
}

TEST_F(FlCommands, AnAggregationIsRecordedEvenIfTheQueueIsFull) {
  ASSERT_TRUE(send_update("update").has_value());
  time_out_with_full_queue();
  run_until([this] { return job().state == FlState::paused; });
  EXPECT_TRUE(job().reason.starts_with("round 1 could not be closed"));
}

TEST_F(FlCommands, RestartsDoNotPutOffTheDeadlineOfALongRound) {
  constexpr Duration kTimeout{600'000};
  constexpr Duration kOutage{5'000'000};
  const FlTerms terms{.strategy = {.name = "fedavg"}, .round_timeout_ms = kTimeout.count()};
  id_ = await(parts_->coordinator.send(CreateFlJob{"ann", terms})).value().job->id;
  ASSERT_TRUE(await(parts_->coordinator.send(SetFlModel{id_, {sha256("model"), 5}})).has_value());
  const Time closes_at = job().closes_at;
  std::set<std::uint64_t> commits;
  for (int second = 0; second < 310; ++second) {
    pass(Duration(1'000));
    pass(Duration(0));
    commits.insert(jobs().find(id_)->commit);
  }
  EXPECT_LE(commits.size(), 6U);
  ASSERT_TRUE(await(parts_->coordinator.durable_now()).has_value());
  clock_.pass(kOutage);
  open();
  settle();
  EXPECT_GE(job().closes_at, closes_at + kOutage);
  EXPECT_LE(job().closes_at, closes_at + kOutage + kTimeout / 10);
}

TEST_F(FlCommands, AClientCanRepeatItsUpdateButNotChangeIt) {
  EXPECT_TRUE(send_update("update").value().is_new);
  EXPECT_FALSE(send_update("update").value().is_new);
  EXPECT_EQ(send_update("another").error().code, Code::conflict);
  EXPECT_EQ(jobs().find(id_)->accepted, 1U);
}

TEST_F(FlCommands, ChangesThatCouldNotBeWrittenAreUndone) {
  backend_.fail({.code = Code::io, .message = "the disk has failed"});
  EXPECT_FALSE(await(parts_->coordinator.send(DeleteFlJob{id_})).has_value());
  EXPECT_TRUE(await(parts_->coordinator.durable_now()).has_value());
  ASSERT_TRUE(jobs().find(id_).has_value());
  EXPECT_TRUE(await(parts_->coordinator.durable(jobs().find(id_)->commit)).has_value());
  EXPECT_EQ(job().state, FlState::running);
}

/// Fills the round and stops the job before the pool can have aggregated it.
struct FillRoundAndStop {
  FlJobId id;

  Result<FlJobView> run(Transaction& transaction) const {
    for (const char* client : {"a", "b"}) {
      const AcceptFlUpdate accept{id, {.client = client, .round = 1, .file = {sha256(client), 1}}};
      EXPECT_TRUE(accept.run(transaction).has_value());
    }
    return StopFlJob{id}.run(transaction);
  }
};

TEST_F(FlCommands, AnAggregationThatOutlastsAStopChangesNothing) {
  EXPECT_TRUE(await(parts_->coordinator.send(FillRoundAndStop{id_})).value().closing);
  run_until([this] { return !jobs().find(id_)->closing; });
  EXPECT_EQ(job().state, FlState::completed);
  EXPECT_EQ(job().reason, "stopped on request");
}

TEST_F(FlCommands, RenewingAnAnnouncementChangesNoRecord) {
  const AnnounceFlClient announce{id_, "a", kRoundTimeout};
  ASSERT_TRUE(await(parts_->coordinator.send(announce)).has_value());
  const std::uint64_t commit = jobs().find(id_)->commit;
  EXPECT_TRUE(await(parts_->coordinator.send(announce)).value().train);
  EXPECT_EQ(jobs().find(id_)->commit, commit);
}

/// Stores evaluations out of order, without waiting for their rounds.
struct EvaluateSomeRounds {
  FlJobId id;

  Result<> run(Transaction& transaction) const {
    for (const std::uint64_t round : {3U, 1U, 2U, 4U, 9U, 3U}) {
      FlJobEditor::open(transaction, id)->add_evaluation(round, {.client = "a"});
    }
    return {};
  }
};

TEST_F(FlCommands, DeletingAJobErasesItsClientsAndEvaluations) {
  ASSERT_TRUE(await(parts_->coordinator.send(EvaluateSomeRounds{id_})).has_value());
  ASSERT_EQ(jobs().evaluations(id_, 9).value().size(), 1U);
  ASSERT_TRUE(await(parts_->coordinator.send(DeleteFlJob{id_})).has_value());
  EXPECT_FALSE(backend_.get(store::Table::meta, fl_site_key(id_, "a")).value().has_value());
  for (std::uint64_t round = 1; round <= 9; ++round) {
    EXPECT_TRUE(jobs().evaluations(id_, round).value().empty());
  }
}

}  // namespace
}  // namespace vcp::server
