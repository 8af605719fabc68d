// SPDX-License-Identifier: Apache-2.0
// Tests how owners' storage is accounted for and freed.
#include "retention/deletion.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "content/recount.hpp"
#include "records/keys.hpp"
#include "server/fixture.hpp"
#include "state/tasks/reuse.hpp"

namespace vcp::server {
namespace {

using model::TaskPtr;
using store::Table;

using MetaRecords = std::map<std::string, std::string>;

MetaRecords meta_with(const store::Backend& backend, std::string_view prefix) {
  MetaRecords found;
  const auto visit = [&](std::string_view key, std::string_view value) {
    if (key.starts_with(prefix)) found.emplace(key, value);
    return true;
  };
  EXPECT_TRUE(backend.scan(Table::meta, "", "", store::Order::ascending, visit).has_value());
  return found;
}

/// Returns the size and the number of references of each holding, without its time.
MetaRecords stored_holdings(const store::Backend& backend) {
  MetaRecords holdings = meta_with(backend, "holding/");
  for (auto& [key, value] : holdings) value.resize(2 * sizeof(std::uint64_t));
  return holdings;
}

/// Copies a store as release 0.2.0 would have left it.
void copy_as_old(const store::Backend& from, store::Backend& to) {
  store::Batch batch;
  for (std::size_t i = 0; i < store::kTables; ++i) {
    const auto table = static_cast<Table>(i);
    const auto visit = [&](std::string_view key, std::string_view value) {
      if (table != Table::meta) batch.put(table, key, value);
      return true;
    };
    ASSERT_TRUE(from.scan(table, "", "", store::Order::ascending, visit).has_value());
  }
  batch.put(Table::meta, "stored_bytes/", "");
  batch.put(Table::meta, "stored_bytes/ann", "12345678");
  ASSERT_TRUE(to.commit(batch).has_value());
}

/// Fails all commits after the first few, to simulate a crash.
class CrashingBackend final : public store::Backend {
 public:
  CrashingBackend(store::Backend& disk, int commits) : disk_(disk), left_(commits) {}

  Result<> commit(const store::Batch& batch) override {
    if (left_-- <= 0) return fail(Code::unavailable, "crashed");
    largest = std::max(largest, batch.size());
    return disk_.commit(batch);
  }
  Result<std::optional<std::string>> get(Table table, std::string_view key) const override {
    return disk_.get(table, key);
  }
  Result<> scan(
      Table table, std::string_view first, std::string_view last, store::Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    return disk_.scan(table, first, last, order, visit);
  }

  std::size_t largest = 0;  ///< the most writes in one commit

 private:
  store::Backend& disk_;
  int left_;
};

class Deletion : public CoordinatorTest {
 protected:
  /// Runs a command, and waits until it is durable.
  void write(std::function<void(Transaction&)> command) {
    ASSERT_TRUE(await(start_writing(std::move(command))).has_value());
  }

  Pending<Result<>> start_writing(std::function<void(Transaction&)> command) {
    return start(run(std::move(command)));
  }

  /// Stores content of this size, and pins it until `pins_` is cleared.
  model::Payload content(std::size_t size) {
    pins_.push_back(parts_->services.contents.put(std::string(size, 'x')).value());
    return {.bytes = {}, .content = pins_.back().digest(), .size = size};
  }

  static void upload(Transaction& transaction, const std::string& owner,
                     const model::Payload& file) {
    const Blob blob{
        .digest = *file.content, .owner = owner, .size = file.size, .created_at = transaction.now};
    if (transaction.views.blobs.find(owner, blob.digest)) return renew_blob(transaction, blob);
    put_blob(transaction, blob);
  }

  static TaskPtr cancelled(Transaction& transaction, model::TaskSpec wanted) {
    return CancelTask{submit_task(transaction, std::move(wanted)).value()->id}
        .run(transaction)
        .value();
  }

  static model::TaskSpec reading(const std::string& owner, const model::Payload& input) {
    model::TaskSpec wanted = spec(owner);
    wanted.input = input;
    return wanted;
  }

  TaskPtr ended_task(const model::Payload& input) {
    TaskPtr task;
    write([&](Transaction& transaction) { task = cancelled(transaction, reading("ann", input)); });
    return task;
  }

  model::SetPtr ended_set(const std::string& owner, std::uint32_t tasks,
                          const model::Payload& input) {
    model::SetId id;
    write([&](Transaction& transaction) {
      id = transaction.scheduler.create_set(transaction.now, {.owner = owner, .tasks = tasks})->id;
      model::TaskSpec member = reading(owner, input);
      member.set = model::SetPosition{.set = id};
      for (std::uint32_t i = 0; i < tasks; ++i) cancelled(transaction, member);
    });
    return views().sets.find(id);
  }

  static std::uint64_t erase(Transaction& transaction, const TaskPtr& task) {
    const EndedTask ended(*task);
    return delete_tasks(transaction, {&ended, 1}).value().deleted;
  }

  template <class Steps>
  void step(Steps& deletion) {
    write([&deletion](Transaction& transaction) {
      EXPECT_TRUE(deletion.step(transaction).has_value());
    });
  }

  [[nodiscard]] const Views& views() const { return parts_->services.views; }
  [[nodiscard]] std::uint64_t usage(const char* owner = "ann") const {
    return views().usage.of(owner);
  }
  [[nodiscard]] bool has_blob(const model::Payload& file) const {
    return views().blobs.find("ann", *file.content) != nullptr;
  }

  /// Restarts as if release 0.2.0 had written the batch last.
  void upgrade_with(store::Batch& batch) {
    parts_.reset();
    batch.put(Table::meta, "stored_bytes/", "");
    ASSERT_TRUE(backend_.commit(batch).has_value());
    open();
  }

  void change_at_random(std::mt19937& random);
  void expect_right_counts();

  std::vector<Contents::Pin> pins_;
};

TEST_F(Deletion, ContentCountsOnceForEachOwnerUntilItsLastReferenceGoes) {
  const model::Payload file = content(100);
  const TaskPtr first = ended_task(file);
  const TaskPtr second = ended_task(file);
  write([&](Transaction& transaction) { upload(transaction, "bob", file); });
  EXPECT_EQ(usage(), 100U);
  write([&](Transaction& transaction) { erase(transaction, first); });
  EXPECT_EQ(usage(), 100U);
  write([&](Transaction& transaction) { erase(transaction, second); });
  EXPECT_EQ(usage(), 0U);
  EXPECT_EQ(usage("bob"), 100U);
  EXPECT_EQ(parts_->consumers.statistics.read().ended.cancelled, 2U);
  EXPECT_EQ(parts_->consumers.statistics.read().ended.kept(), 0U);
}

TEST_F(Deletion, ATaskIsDeletedOnceWhileItsDeletionIsNotDurable) {
  const model::Payload file = content(100);
  const TaskPtr task = ended_task(file);
  ended_task(file);
  backend_.hold();
  start_writing([&](Transaction& transaction) { EXPECT_EQ(erase(transaction, task), 1U); });
  run_until_held();
  const auto again = start_writing([&](Transaction& transaction) {
    EXPECT_EQ(erase(transaction, task), 0U);
    model::TaskSpec later = spec("ann");
    later.after = model::After{.work = {{task->id.bytes}}, .on_failure = model::AfterFailure::run};
    EXPECT_FALSE(submit_task(transaction, std::move(later)).has_value());
  });
  settle();
  backend_.release();
  ASSERT_TRUE(await(again).has_value());
  write([&](Transaction& transaction) { EXPECT_EQ(erase(transaction, task), 0U); });
  EXPECT_EQ(usage(), 100U);
}

TEST_F(Deletion, AFailedCommitLeavesTheTaskAndTheCount) {
  const model::Payload file = content(100);
  const TaskPtr task = ended_task(file);
  backend_.fail({.code = Code::unavailable, .message = "the disk is gone"});
  EXPECT_FALSE(await(start_writing([&](Transaction& transaction) {
                 erase(transaction, task);
               })).has_value());
  EXPECT_EQ(usage(), 100U);
  EXPECT_EQ(views().usage.holding("ann", *file.content).references, 1U);
  EXPECT_NE(views().tasks.find(task->id).value(), nullptr);
}

TEST_F(Deletion, ALargeSetGoesInStepsAndIsFinishedAfterACrash) {
  constexpr std::uint32_t kTasks = 2'100;
  SetDeletion deletion(ended_set("ann", kTasks, content(100)));
  ended_task(content(7));
  write([&](Transaction& transaction) {
    EXPECT_TRUE(deletion.step(transaction) && deletion.step(transaction));
    EXPECT_EQ(transaction.forgotten, kMaxDeletedPerCycle / 2);
  });
  ASSERT_EQ(records(Table::sets), 0U);
  ASSERT_GT(records(Table::finished), 1U);
  open();
  run_until([&] { return meta_with(backend_, "deleted_set/").empty(); });
  EXPECT_EQ(records(Table::finished), 1U);
  EXPECT_EQ(records(Table::set_tasks), 0U);
  EXPECT_EQ(usage(), 7U);
}

TEST_F(Deletion, TheLoopFinishesASetWhoseCallerHasStopped) {
  SetDeletion deletion(ended_set("ann", 3, content(100)));
  step(deletion);
  run_until([&] { return records(Table::finished) == 0; });
  EXPECT_EQ(usage(), 0U);
}

TEST_F(Deletion, OtherTasksDoNotSlowTheDeletionOfASet) {
  model::TaskSpec member = spec("ann");
  write([&](Transaction& transaction) {
    member.set = model::SetPosition{
        .set = transaction.scheduler.create_set(transaction.now, {.owner = "ann"})->id};
    for (std::size_t i = 0; i < kMaxDeletedPerCycle; ++i) cancelled(transaction, spec("ann"));
    cancelled(transaction, member);
  });
  SetDeletion deletion(views().sets.find(member.set->set));
  write([&](Transaction& transaction) {
    EXPECT_TRUE(deletion.step(transaction) && deletion.step(transaction));
  });
  EXPECT_TRUE(deletion.done());
  EXPECT_EQ(records(Table::finished), kMaxDeletedPerCycle);
}

TEST_F(Deletion, TasksThatWereReplacedBeforeTheUpgradeGoWithTheirSet) {
  const model::SetId id = ended_set("ann", 1, content(100))->id;
  write([&](Transaction& transaction) {
    model::TaskSpec again = spec("ann");
    again.set = model::SetPosition{.set = id, .index = 0};
    const TaskPtr task =
        submit_task(transaction, std::move(again), model::TaskStatus::cancelled).value();
    EXPECT_TRUE(CancelTask{task->id}.run(transaction).has_value());
  });
  store::Batch old;
  upgrade_with(old);
  SetDeletion deletion(views().sets.find(id));
  while (!deletion.done()) step(deletion);
  EXPECT_EQ(records(Table::finished), 0U);
  EXPECT_EQ(records(Table::set_tasks), 0U);
  EXPECT_TRUE(meta_with(backend_, "replaced/").empty());
}

TEST_F(Deletion, TheUpgradeRaisesCountsOfContentThatAreTooLow) {
  const std::vector files{content(1), content(2), content(3)};
  write([&](Transaction& transaction) {
    for (const model::Payload& file : files) {
      for (const char* owner : {"ann", "bob"}) upload(transaction, owner, file);
    }
  });
  store::Batch old;
  old.erase(Table::content, files[0].content->view());
  old.put(Table::content, files[1].content->view(), encode(ContentRecord{2, 1}));
  old.put(Table::content, files[2].content->view(), encode(ContentRecord{3, 5}));
  upgrade_with(old);
  const auto references = [&](const model::Payload& file) {
    const auto record = backend_.get(Table::content, file.content->view()).value();
    return record ? decode_content(*record).value().references : 0;
  };
  EXPECT_EQ(references(files[0]), 2U);
  EXPECT_EQ(references(files[1]), 2U);
  EXPECT_EQ(references(files[2]), 5U);
}

TEST_F(Deletion, AFailureStaysUntilAllOfItsSuccessorsAreCancelled) {
  const TaskId first = await(submit()).value()->id;
  model::TaskSpec later = spec("ann");
  later.after = model::After{.work = {{first.bytes}}};
  write([&](Transaction& transaction) {
    EXPECT_TRUE(submit_task(transaction, std::move(later)).has_value());
  });
  write([&](Transaction& transaction) {
    EXPECT_TRUE(CancelTask{first}.run(transaction).has_value());
    EXPECT_TRUE(transaction.scheduler.is_awaited({first.bytes}));
  });
  write([&](Transaction& transaction) {
    EXPECT_FALSE(transaction.scheduler.is_awaited({first.bytes}));
  });
}

TEST_F(Deletion, ARefutedResultDoesNotReturnWhileTheRefutationIsBeingDeleted) {
  ASSERT_TRUE(await(add_node("node")).has_value());
  const TaskPtr original = completed_task();
  const auto copy = std::make_shared<model::Task>(*completed_task());
  copy->reused = model::Reused{.task = original->id, .receipt = {}, .engine = {}};
  const auto checked = std::make_shared<model::Task>(*completed_task());
  checked->checks.confirm_by_rerun();
  auto other = std::make_shared<model::TaskResult>(*checked->node_results.at(0).result);
  other->output_sha256 = sha256("other");
  checked->node_results.at(0).result = std::move(other);
  const std::string key = equality_key(*copy->spec);
  write([&](Transaction& transaction) {
    for (const auto& task : {copy, checked}) {
      transaction.batch.put(Table::finished, task->id.view(),
                            [&task](std::string& out) { append_task(out, *task); });
    }
    transaction.batch.put(Table::equal, key, copy->id.view());
    transaction.batch.put(Table::equal, own_run_key(*checked), checked->id.view());
  });
  open();
  write([&](Transaction& transaction) {
    EXPECT_EQ(erase(transaction, checked), 1U);
    EXPECT_EQ(erase(transaction, copy), 1U);
  });
  EXPECT_FALSE(backend_.get(Table::equal, key).value().has_value());
}

TEST_F(Deletion, BlobsAreKeptForEverByDefault) {
  const model::Payload file = content(1);
  write([&](Transaction& transaction) { upload(transaction, "ann", file); });
  pass(std::chrono::days(1'000));
  pass(Duration(1));
  EXPECT_TRUE(has_blob(file));
}

TEST_F(Deletion, UnusedBlobsExpireAfterTheirLastUploadOrUse) {
  options_.keep.unused_blobs_for = std::chrono::days(3);
  open();
  const std::vector files{content(1), content(2), content(3), content(4)};
  TaskId waiting;
  write([&](Transaction& transaction) {
    for (const model::Payload& file : files) upload(transaction, "ann", file);
    waiting = submit_task(transaction, reading("ann", files[2])).value()->id;
  });
  ended_task(files[3]);
  pass(std::chrono::days(2));
  write([&](Transaction& transaction) { upload(transaction, "ann", files[1]); });
  const TaskPtr ended = await(cancel(waiting)).value();
  write([&](Transaction& transaction) { erase(transaction, ended); });
  open();
  pass(std::chrono::days(2));
  run_until([&] { return !has_blob(files[0]); });
  EXPECT_EQ(usage(), 2U + 3U + 4U);
  pass(std::chrono::days(2));
  run_until([&] { return usage() == 4; });
  EXPECT_TRUE(has_blob(files[3]));
}

TEST(Recount, IsWrittenInPartsAndStartsAgainAfterACrash) {
  constexpr std::uint64_t kBlobs = 5'500;
  store::MemoryBackend disk;
  store::Batch batch;
  for (std::uint64_t i = 0; i < kBlobs; ++i) {
    const Blob blob{
        .digest = sha256(std::to_string(i)), .owner = "ann", .size = 2, .created_at = {}};
    batch.put(Table::blobs, owned_key("ann", blob.digest.view()), encode(blob));
    if (i % 100 != 0) continue;
    const Module module{
        .digest = blob.digest, .owner = "ann", .size = 2, .description = {}, .created_at = {}};
    batch.put(Table::modules, owned_key("ann", blob.digest.view()), encode(module));
  }
  batch.put(Table::finished, "key", "damaged");
  batch.put(Table::meta, "stored_bytes/ann", "12345678");
  ASSERT_TRUE(disk.commit(batch).has_value());
  CrashingBackend crashing(disk, 1);
  ASSERT_FALSE(recount_usage(crashing, {}).has_value());
  EXPECT_LT(crashing.largest, kBlobs);

  ASSERT_TRUE(recount_usage(disk, {}).has_value());
  Usage usage(disk);
  ASSERT_TRUE(usage.load().has_value());
  EXPECT_EQ(usage.of("ann"), 2 * kBlobs);
  for (std::uint64_t i = 0; i < 300; ++i) {
    const Holding holding = usage.holding("ann", sha256(std::to_string(i)));
    EXPECT_EQ(holding.references, i % 100 == 0 ? 2U : 1U);
    EXPECT_FALSE(is_orphaned(holding));
  }
  CrashingBackend read_only(disk, 0);
  EXPECT_TRUE(recount_usage(read_only, {}).has_value());
}

// --- Random operations

void Deletion::change_at_random(std::mt19937& random) {
  const std::string owner = random() % 2 == 0 ? "ann" : "bob";
  const model::Payload file = content(std::size_t{1} << (random() % 6));
  const std::vector<TaskPtr> tasks = views().tasks.list({}, {}, 100).value().tasks;
  const TaskPtr task = tasks.empty() ? nullptr : tasks[random() % tasks.size()];
  const auto sets = views().sets.list(owner, {}, 1);
  switch (random() % 12) {
    case 0:
      return write([&](Transaction& transaction) { upload(transaction, owner, file); });
    case 1:
    case 2:
      return write([&](Transaction& transaction) {
        model::TaskSpec wanted = reading(owner, file);
        wanted.reuse = true;
        EXPECT_TRUE(submit_task(transaction, std::move(wanted)).has_value());
      });
    case 3:
      for (const scheduler::Offer& offer : await(lease("node")).value_or(Offers())) {
        scheduler::Report report;
        report.task = offer.task->id;
        report.node = offer.lease.node;
        report.epoch = offer.lease.epoch;
        report.result.output = file;
        write([&](Transaction& transaction) {
          EXPECT_TRUE(ReportResult{report}.run(transaction).has_value());
        });
      }
      return;
    case 4:
      if (task && !is_final(task->status)) static_cast<void>(await(cancel(task->id)));
      return;
    case 5:
    case 6:
      if (task && is_final(task->status))
        write([&](Transaction& transaction) { erase(transaction, task); });
      return;
    case 7:
      ended_set(owner, 2, file);
      return;
    case 8:
      if (sets.empty()) return;
      return write([deletion = SetDeletion(sets.front())](Transaction& transaction) mutable {
        // Retention may finish first. Otherwise a restart completes the deletion.
        if (deletion.step(transaction)) static_cast<void>(deletion.step(transaction));
      });
    case 9:
      return write([&](Transaction& transaction) {
        if (const auto blob = views().blobs.find(owner, *file.content))
          erase_blob(transaction, *blob);
      });
    case 10: {
      BlobDeletion deletion({.owner = owner, .only_orphaned = random() % 2 == 0});
      return step(deletion);
    }
    default:
      return open();
  }
}

void Deletion::expect_right_counts() {
  parts_.reset();  // so that retention does not change the store meanwhile
  store::MemoryBackend old;
  copy_as_old(backend_, old);
  ASSERT_TRUE(recount_usage(old, {}).has_value());
  EXPECT_EQ(stored_holdings(backend_), stored_holdings(old));
  EXPECT_EQ(meta_with(backend_, "usage/"), meta_with(old, "usage/"));
  EXPECT_TRUE(meta_with(old, "stored_bytes/").empty());
  pins_.clear();
  open();  // removes the files that nothing refers to
  write([&](Transaction& transaction) {
    const TaskPage page = transaction.views.tasks.list({}, {}, 1'000).value();
    for (const TaskPtr& task : page.tasks) {
      if (!transaction.views.tasks.is_kept(task->id).value()) continue;
      const EndedTask kept(*task);
      for (const Digest& digest : kept.contents) EXPECT_TRUE(files_.size(digest).has_value());
    }
  });
}

class RandomDeletion : public Deletion, public testing::WithParamInterface<unsigned> {};

TEST_P(RandomDeletion, TheCountEqualsARecountAndNoContentIsLost) {
  options_.keep.ended_tasks = 8;
  options_.keep_ended_in_memory = 2;
  open();
  ASSERT_TRUE(await(add_node("node")).has_value());
  std::mt19937 random(GetParam());
  for (int round = 0; round < 10 && !HasFailure(); ++round) {
    for (int i = 0; i < 15; ++i) change_at_random(random);
    expect_right_counts();
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomDeletion, testing::Range(0U, 4U));

}  // namespace
}  // namespace vcp::server
