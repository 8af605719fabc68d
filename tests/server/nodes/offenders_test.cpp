// SPDX-License-Identifier: Apache-2.0
#include "state/nodes/offenders.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "records/keys.hpp"
#include "records/records.hpp"
#include "retention/retention.hpp"
#include "state/tasks/zone_map.hpp"
#include "vcp/store/memory.hpp"

namespace vcp::server {
namespace {

class SuspectResults : public testing::Test {
 protected:
  SuspectResults() {
    task_.spec = spec_;
    task_.status = model::TaskStatus::completed;
  }

  /// Records that the node "liar" was caught. A time of 0 is that of releases up to 0.3.0.
  void catch_liar(int at_ms) {
    model::Node node;
    node.registration.id = {"liar"};
    node.registered_at = Time(Duration(1));
    node.disputed = 1;
    node.caught_at = Time(Duration(at_ms));
    offenders_.add(node);
  }

  /// Adds an accepted answer whose lease was granted at 10 ms.
  model::NodeResult& add_answer(std::string node, std::uint32_t rank = 0) {
    model::NodeResult& answer = task_.node_results.emplace_back();
    answer.lease = {.node = {std::move(node)},
                    .rank = rank,
                    .granted_at = Time(Duration(10)),
                    .screened = true};
    answer.result = std::make_shared<const model::TaskResult>();
    answer.judgement = model::Judgement::accepted;
    return answer;
  }

  void require_quorum() { spec_->verification.mode = model::VerificationMode::quorum; }
  [[nodiscard]] bool is_suspect() const { return offenders_.is_suspect(task_); }

  std::shared_ptr<model::TaskSpec> spec_ = std::make_shared<model::TaskSpec>();
  model::Task task_;
  Offenders offenders_;
};

TEST_F(SuspectResults, OnlyALaterOffenceCounts) {
  add_answer("liar");
  catch_liar(5);
  EXPECT_FALSE(is_suspect());
  catch_liar(15);
  EXPECT_TRUE(is_suspect());
}

TEST_F(SuspectResults, AnOffenceOfAnOlderReleaseCoversOnlyTheLeasesOfThatRelease) {
  model::NodeResult& answer = add_answer("liar");
  catch_liar(0);
  EXPECT_FALSE(is_suspect());
  answer.lease.screened = false;
  EXPECT_TRUE(is_suspect());
}

TEST_F(SuspectResults, AFullListOfVouchersMayHaveDroppedTheLiar) {
  const model::Voucher honest{.node = {"honest"}, .held_at = Time(Duration(20))};
  task_.created_at = Time(Duration(10));
  model::Stretches stretches;
  stretches.verified.vouchers.assign(model::kMaxVouchers, honest);
  task_.stretches = stretches;
  catch_liar(5);
  EXPECT_FALSE(is_suspect());
  catch_liar(15);
  EXPECT_TRUE(is_suspect());
  EXPECT_TRUE(offenders_.rests_on_caught_node(task_, stretches.verified));
  TaskSummary zone;
  zone.add(task_);
  EXPECT_TRUE(zone.may_match({.suspect = &offenders_}));
  stretches.verified.vouchers.pop_back();
  task_.stretches = stretches;
  EXPECT_FALSE(is_suspect());
}

TEST_F(SuspectResults, AQuorumStandsIfEnoughOthersAgreed) {
  require_quorum();
  add_answer("liar");
  add_answer("a");
  catch_liar(15);
  EXPECT_TRUE(is_suspect());
  add_answer("b");
  EXPECT_FALSE(is_suspect());
}

TEST_F(SuspectResults, ANodeOnProbationCannotStandInForTheCaughtOne) {
  require_quorum();
  add_answer("liar");
  add_answer("a");
  add_answer("b").on_probation = true;
  catch_liar(15);
  EXPECT_TRUE(is_suspect());
}

TEST_F(SuspectResults, EachRankOfAGangNeedsItsOwnAnswer) {
  spec_->requirements.min_nodes = 2;
  add_answer("a", 0);
  add_answer("liar", 1);
  catch_liar(15);
  EXPECT_TRUE(is_suspect());
}

TEST_F(SuspectResults, AProvedResultNeedsNobodysWord) {
  model::TaskResult proved;
  proved.proof.emplace();
  add_answer("liar").result = std::make_shared<const model::TaskResult>(std::move(proved));
  catch_liar(15);
  EXPECT_FALSE(is_suspect());
}

TEST(DepartedOffenders, AreForgottenWithTheirTasksExceptTheWorstOfTheToken) {
  using std::chrono::days;
  store::MemoryBackend backend;
  Offenders offenders;
  store::Batch records;
  const auto depart = [&](const char* name, std::uint64_t offences, int day, bool is_ephemeral,
                          std::uint32_t confirmed = 0) {
    model::Node node;
    node.registration.id = {name};
    node.registration.joined_with = TokenId();
    node.registration.ephemeral = is_ephemeral;
    node.disputed = offences;
    node.valid_in_a_row = confirmed;
    node.caught_at = Time(days(1));
    node.last_seen = Time(days(day));
    offenders.add(node);
    records.put(store::Table::meta, offender_key(node), encode(node));
  };
  depart("early", 1, 1, true);
  depart("lasting", 1, 1, false);
  depart("recent", 1, 10, true);
  depart("worst", 2, 1, true);
  depart("served less", 1, 1, true, 20);
  depart("served most", 3, 1, true, 80);
  const TaskId oldest{};  // Its id says that it was made before all of them.
  records.put(store::Table::finished, oldest.view(), "task");
  ASSERT_TRUE(backend.commit(records));

  const auto count_after_sweep = [&] {
    store::Batch batch;
    EXPECT_TRUE(forget_offenders(backend, batch, offenders, Time(days(10))));
    EXPECT_TRUE(backend.commit(batch));
    int count = 0;
    EXPECT_TRUE(backend.scan(store::Table::meta, "", "", store::Order::ascending,
                             [&count](std::string_view, std::string_view) { return ++count > 0; }));
    return count;
  };
  EXPECT_EQ(count_after_sweep(), 6);
  store::Batch expiry;
  expiry.erase(store::Table::finished, oldest.view());
  ASSERT_TRUE(backend.commit(expiry));
  EXPECT_EQ(count_after_sweep(), 4);
  EXPECT_TRUE(offenders.may_doubt([](const NodeId& id) { return id.value == "served most"; }));
  EXPECT_FALSE(offenders.may_doubt([](const NodeId& id) { return id.value == "early"; }));
}

}  // namespace
}  // namespace vcp::server
