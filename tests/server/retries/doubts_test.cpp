// SPDX-License-Identifier: Apache-2.0
// Covers the records that black-box tests cannot make, or not cheaply.
#include "retries/doubts.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "retries/attempts.hpp"
#include "retries/repair.hpp"
#include "retries/traces.hpp"
#include "vcp/model/repair.hpp"
#include "vcp/store/memory.hpp"

namespace vcp::server {
namespace {

class DoubtsTest : public testing::Test {
 protected:
  DoubtsTest() {
    model::Node liar;
    liar.registration.id = {"liar"};
    liar.disputed = 1;
    liar.caught_at = Time::max();
    views_.offenders.add(liar);
  }

  /// Stores a completed task whose files depend on its node.
  model::TaskPtr complete(model::TaskSpec spec, const std::string& node = "sound") {
    auto task = std::make_shared<model::Task>();
    task->id.bytes[0] = static_cast<std::uint8_t>(++count_ >> 8);
    task->id.bytes[1] = static_cast<std::uint8_t>(count_);
    task->status = model::TaskStatus::completed;
    task->created_at = task->updated_at = Time(Duration(count_));
    auto result = std::make_shared<model::TaskResult>();
    result->written = model::WrittenFiles{.files = {}, .sha256 = sha256(node)};
    model::NodeResult& answer = task->node_results.emplace_back();
    answer.lease.node = {node};
    answer.result = std::move(result);
    answer.judgement = model::Judgement::accepted;
    store::Batch batch;
    if (spec.repair() != nullptr) {
      task->checks.confirm_by_rerun();
      note_repair(batch, spec.repair()->of, task->id);
    }
    if (spec.set) batch.put(store::Table::set_tasks, place_key(*spec.set), task->id.view());
    task->spec = std::make_shared<const model::TaskSpec>(std::move(spec));
    batch.put(store::Table::finished, task->id.view(), encode(*task));
    EXPECT_TRUE(backend_.commit(batch).has_value());
    return task;
  }

  void repair(const model::Task& task) {
    model::TaskSpec spec = *task.spec;
    make_repair_of(task, spec);
    complete(std::move(spec));
    views_.doubts.note_repair();
  }

  DoubtOrigins origins_of(const model::TaskPtr& task) {
    return DoubtSearch(views_).of_inputs(*task).value();
  }

  store::MemoryBackend backend_;
  const ObserveCopy ignore_ = [](const CopyOut&) {};
  Views views_{.store = backend_,
               .settings = {},
               .nodes = NodeRegistry(ignore_),
               .tasks = TaskStore(backend_, 1, ignore_),
               .events = EventLog(1),
               .history = History(Time())};
  unsigned count_ = 0;
};

TEST_F(DoubtsTest, AStageWithoutItsRequestsMustBeSubmittedAgain) {
  const model::TaskPtr source = complete({}, "liar");
  model::TaskSpec spec;
  spec.after = model::After{.work = {{source->id.bytes}}};
  spec.lineage = model::Lineage{.sources = {{.task = source->id}}};
  const model::TaskPtr reader = complete(spec);
  EXPECT_TRUE(lenders_of(spec).contains({source->id.bytes}));

  const SystemClock clock;
  const RepairRound round{.clock = clock, .began = {}, .step_began = {}, .renews_files = true};
  const auto refusal = [&] {
    DoubtSearch search(views_);
    RepairedStage report;
    EXPECT_FALSE(plan_repair(views_, search, reader, round, report).value().has_value());
    EXPECT_EQ(report.counts.left, 1U);
    return report.refusal.value_or("");
  };
  EXPECT_THAT(refusal(), testing::EndsWith("submit it again once the earlier stages are sound"));
  repair(*source);
  EXPECT_THAT(refusal(), testing::EndsWith("submit it again"));
}

TEST_F(DoubtsTest, ARoundDoesNotWaitForAClockThatWasSetBack) {
  struct SetBack final : Clock {
    [[nodiscard]] Time now() const override { return {}; }
  };
  const model::TaskPtr lie = complete({}, "liar");
  model::TaskSpec spec;
  make_repair_of(*lie, spec);
  complete(spec);
  const auto running_by = [&](const Clock& clock) {
    DoubtSearch search(views_);
    RepairedStage report;
    const RepairRound round{.clock = clock, .began = {}, .step_began = {}};
    EXPECT_FALSE(plan_repair(views_, search, lie, round, report).value().has_value());
    return report.counts.running;
  };
  EXPECT_EQ(running_by(SystemClock()), 1U);
  EXPECT_EQ(running_by(SetBack()), 0U);
}

TEST_F(DoubtsTest, DoubtReachesTheEndOfALongRun) {
  const model::TaskPtr first = complete({}, "liar");
  model::TaskPtr last = first;
  for (int i = 0; i < 5'000; ++i) {
    model::TaskSpec spec;
    spec.lineage = model::Lineage{.previous = model::Link{.task = last->id}};
    last = complete(std::move(spec));
  }
  EXPECT_TRUE(origins_of(last) == DoubtOrigins{stage_of(*first)});
}

TEST_F(DoubtsTest, ASourceThatTheRecordOmitsIsFoundThroughItsSet) {
  auto set = std::make_shared<model::Set>();
  set->id.bytes[15] = 1;
  views_.sets.assign({set});
  model::TaskSpec row;
  row.set = model::SetPosition{.set = set->id, .index = 0};
  const model::TaskPtr named = complete(row);
  row.set = model::SetPosition{.set = set->id, .index = 1};
  const model::TaskPtr omitted = complete(row, "liar");
  model::TaskSpec spec;
  spec.after = model::After{.work = {{set->id.bytes}}};
  spec.lineage = model::Lineage{.sources = {{.task = named->id}}, .sources_omitted = 1};
  const model::TaskPtr reader = complete(spec);
  EXPECT_EQ(origins_of(reader).size(), 1U);

  repair(*omitted);
  EXPECT_TRUE(DoubtSearch(views_).of_sources(*reader).value().has_changed);
  EXPECT_TRUE(origins_of(complete(spec)).empty());
}

TEST_F(DoubtsTest, ATraceLastsAsLongAsItsSource) {
  const model::TaskPtr source = complete({});
  model::TaskSpec spec;
  spec.lineage = model::Lineage{.sources = {{.task = source->id}}};
  const model::TaskPtr middle = complete(spec);
  const auto links_after_deleting = [&](const model::Task& task) {
    store::Batch deletion;
    deletion.erase(store::Table::finished, task.id.view());
    EXPECT_TRUE(TraceWriter(views_, deletion).add(task.id) && backend_.commit(deletion));
    store::Batch sweep;
    std::string next;
    EXPECT_TRUE(erase_dead_traces(views_, sweep, next) && backend_.commit(sweep));
    return read_trace(views_, middle->id).value().rests_on.size();
  };
  EXPECT_EQ(links_after_deleting(*middle), 1U);
  EXPECT_EQ(links_after_deleting(*source), 0U);
}

TEST_F(DoubtsTest, ADeadTraceBehindManyLastingOnesIsErasedByALaterSweep) {
  store::Batch traces;
  for (int i = 0; i < 20'000; ++i) {
    traces.put(store::Table::meta, "trace/" + std::to_string(1'000'000'000'000'000 + i), "");
  }
  const TaskId dead{{0xff}};
  traces.put(store::Table::meta, "trace/" + std::string(dead.view()), TaskId{{0xfe}}.view());
  ASSERT_TRUE(backend_.commit(traces));
  std::string next;
  for (const std::size_t links : {1U, 0U}) {
    store::Batch sweep;
    EXPECT_TRUE(erase_dead_traces(views_, sweep, next) && backend_.commit(sweep));
    EXPECT_EQ(read_trace(views_, dead).value().rests_on.size(), links);
  }
  EXPECT_EQ(next, "");
}

}  // namespace
}  // namespace vcp::server
