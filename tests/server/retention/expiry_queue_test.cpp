// SPDX-License-Identifier: Apache-2.0
#include "retention/expiry_queue.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "records/records.hpp"
#include "retries/attempts.hpp"
#include "vcp/store/memory.hpp"

namespace vcp::server {
namespace {

/// Times are in milliseconds. Tasks must be added in order of creation.
class Expiry : public testing::Test {
 protected:
  using Ids = std::vector<TaskId>;

  TaskId make(std::int64_t made) { return ids_.next<TaskId>(Time(Duration(made))); }

  TaskId end(const TaskId& id, std::int64_t ended, const model::SetPtr& set = nullptr) {
    auto spec = std::make_shared<model::TaskSpec>();
    if (set) spec->set = model::SetPosition{.set = set->id, .index = 0};
    model::Task task;
    task.id = id;
    task.spec = spec;
    task.status = model::TaskStatus::cancelled;
    task.updated_at = Time(Duration(ended));
    store::Batch batch;
    batch.put(store::Table::finished, id.view(), encode(task));
    EXPECT_TRUE(backend_.commit(batch));
    return id;
  }

  model::SetPtr ended_set(std::int64_t ended) {
    auto set = std::make_shared<model::Set>();
    set->id = ids_.next<model::SetId>(Time());
    set->cancelled = set->spec.tasks;
    set->updated_at = Time(Duration(ended));
    const scheduler::Change<model::SetPtr> change{set};
    sets_.apply({&change, 1}, {});
    return set;
  }

  /// Deletes what the queue yields, as Retention does, and returns the tasks in that order.
  Ids expire(ExpiryQueue::Request request) {
    Ids all;
    for (bool more = true; more; ++scans_) {
      const ExpiryQueue::Expired expired = queue_.scan(request).value();
      store::Batch batch;
      for (const EndedTask& task : expired.tasks) {
        all.push_back(task.id);
        batch.erase(store::Table::finished, task.id.view());
        if (request.surplus > 0) --request.surplus;
      }
      EXPECT_TRUE(backend_.commit(batch));
      for (const ExpiryQueue::Entry& entry : expired.sets) {
        const model::SetId id{entry.id};
        sets_.apply({}, {&id, 1});
      }
      request = {.ended_before = request.ended_before,
                 .surplus = request.surplus,
                 .returned = expired.sets};
      more = expired.more || !expired.sets.empty();
    }
    return all;
  }

  SeededRandom random_{1};
  UuidSource ids_{random_};
  store::MemoryBackend backend_;
  SetRegistry sets_;
  ResumableStates states_;
  ExpiryQueue queue_{backend_, sets_, states_};
  int scans_ = 0;
};

TEST_F(Expiry, CountsATaskAndItsRepairAsOne) {
  const TaskId oldest = end(make(1), 1);
  const TaskId suspect = end(make(2), 2);
  store::Batch batch;
  note_repair(batch, suspect, end(make(3), 3));
  ASSERT_TRUE(backend_.commit(batch));
  EXPECT_EQ(expire({.surplus = 1}), Ids{});
  EXPECT_EQ(expire({.surplus = 2}), Ids{oldest});
}

TEST_F(Expiry, CountsRepairsAgainOnlyWhenTheyHaveChanged) {
  const TaskId suspect = end(make(1), 1);
  const TaskId repair = end(make(2), 2);
  EXPECT_EQ(queue_.scan({.surplus = 1}).value().uncounted, 0U);
  store::Batch batch;
  note_repair(batch, suspect, repair);
  ASSERT_TRUE(backend_.commit(batch));
  EXPECT_EQ(queue_.scan({.surplus = 1}).value().uncounted, 0U);
  EXPECT_EQ(queue_.scan({.surplus = 1, .has_changed_repairs = true}).value().uncounted, 1U);
}

TEST_F(Expiry, YieldsManyTasksInOrderOfEndingWithOneScanForEachBatch) {
  std::vector<std::pair<std::int64_t, TaskId>> all;
  for (std::int64_t made = 1; made <= 12'000; ++made) {
    const auto took = static_cast<std::int64_t>(random_.below(made % 10 == 0 ? 50'000 : 500));
    all.emplace_back(made + took, end(make(made), made + took));
  }
  std::ranges::sort(all);
  for (std::size_t first = 0; first < all.size(); first += 500) {
    const Ids batch = expire({.surplus = 500});
    ASSERT_EQ(batch.size(), 500U);
    for (std::size_t i = 0; i < batch.size(); ++i) ASSERT_EQ(batch[i], all[first + i].second);
  }
  EXPECT_EQ(scans_, 24);
}

TEST_F(Expiry, ReadsNoFurtherThanItMust) {
  for (std::int64_t made = 1; made <= 3'000; ++made) end(make(made), made + 1);
  EXPECT_LE(made_at(queue_.scan({.surplus = 10}).value().reached.view()), Time(Duration(1'000)));
}

TEST_F(Expiry, YieldsATaskOnceThatWasBothReadAndReportedAsLate) {
  const TaskId task = end(make(1), 2);
  EXPECT_EQ(expire({.surplus = 2, .ended_late = {task}}), Ids{task});
}

TEST_F(Expiry, YieldsAWholeSetAtTheTimeOfItsEnding) {
  const model::SetPtr set = ended_set(50);
  const Ids rows{end(make(1), 2, set), end(make(2), 50, set)};
  const TaskId before = end(make(3), 40);
  const TaskId after = end(make(4), 60);
  EXPECT_EQ(expire({.surplus = 1}), Ids{before});
  EXPECT_EQ(expire({.surplus = 2}), rows);
  EXPECT_EQ(expire({.surplus = 1}), Ids{after});
}

TEST_F(Expiry, YieldsTheTasksThatADeletedSetLeftBehindFirst) {
  const model::SetPtr set = ended_set(50);
  end(make(1), 2);
  const TaskId row = end(make(2), 50, set);
  sets_.assign({});
  EXPECT_EQ(expire({.surplus = 1}), Ids{row});
}

/// A task and a set with kept states, and a task without that ended after them.
class ExpiryWithStates : public Expiry {
 protected:
  ExpiryWithStates() {
    states_.add(alone_, {});
    states_.add(rows_[1], {});
  }

  model::SetPtr set_ = ended_set(20);
  TaskId alone_ = end(make(1), 10);
  Ids rows_{end(make(2), 15, set_), end(make(3), 20, set_)};
  TaskId plain_ = end(make(4), 30);
};

TEST_F(ExpiryWithStates, TheyComeLast) {
  EXPECT_EQ(expire({.surplus = 1}), Ids{plain_});
  const TaskId newer = end(make(40), 50);
  EXPECT_EQ(expire({.surplus = 2}), (Ids{newer, alone_}));
  EXPECT_EQ(expire({.surplus = 1}), rows_);
}

TEST_F(ExpiryWithStates, ATransientSurplusSparesThem) {
  EXPECT_EQ(expire({.surplus = 9, .transient = 8}), Ids{plain_});
  EXPECT_EQ(expire({.surplus = 9, .transient = 8}), Ids{alone_});
}

TEST_F(ExpiryWithStates, TheAgeLimitSparesNone) {
  EXPECT_EQ(expire({.ended_before = Time(Duration(25))}), (Ids{alone_, rows_[0], rows_[1]}));
}

TEST_F(ExpiryWithStates, ATaskReturnsToItsPlaceWhenItsStateHasLapsed) {
  EXPECT_EQ(expire({.surplus = 1}), Ids{plain_});
  end(make(40), 50);
  states_.take(alone_);
  EXPECT_EQ(expire({.surplus = 1, .restart = true}), Ids{alone_});
}

}  // namespace
}  // namespace vcp::server
