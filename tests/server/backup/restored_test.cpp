// SPDX-License-Identifier: Apache-2.0
#include "backup/restored.hpp"

#include <gmock/gmock.h>

#include "server/fixture.hpp"
#include "vcp/log/checkpoint.hpp"
#include "vcp/log/receipt.hpp"

namespace vcp::server {
namespace {

class Restored : public CoordinatorTest {
 protected:
  Restored() { EXPECT_TRUE(await(add_node("node")).has_value()); }

  ReceiptLog& log() { return parts_->services.receipts; }

  /// Makes the store look as if it had been restored from a backup.
  void become_a_copy() {
    parts_.reset();
    ReceiptLog log(backend_, random_, options_.receipts);
    ASSERT_TRUE(log.load().has_value());
    store::Batch batch;
    log.end(batch);
    mark_as_copy(batch, clock_.now());
    ASSERT_TRUE(backend_.commit(batch).has_value());
  }
  void open_with_log(const std::string& name) {
    options_.receipts.keys = {log::SignerKey::generate(name, random_).value()};
    open();
  }
};

TEST_F(Restored, GivesNoEpochOfTheOriginal) {
  ASSERT_TRUE(await(submit()).has_value());
  const Epoch before = await(lease("node")).value().at(0).lease.epoch;
  EXPECT_EQ(before, Epoch{1});
  become_a_copy();
  open_with_log("second.example");
  ASSERT_TRUE(await(submit()).has_value());
  const std::chrono::microseconds now = clock_.now().time_since_epoch();
  const Epoch after = await(lease("node")).value().at(0).lease.epoch;
  EXPECT_EQ(after, Epoch{static_cast<std::uint64_t>(now.count()) + 1});

  open();  // an ordinary restart
  clock_.pass(Duration(1'000));
  ASSERT_TRUE(await(submit()).has_value());
  EXPECT_EQ(await(lease("node")).value().at(0).lease.epoch, Epoch{std::to_underlying(after) + 1});
}

TEST_F(Restored, GivesNoEventANumberOfTheOriginal) {
  const std::uint64_t before = parts_->services.views.events.newest();
  ASSERT_GT(before, 0U);
  become_a_copy();
  open_with_log("second.example");
  const std::chrono::microseconds now = clock_.now().time_since_epoch();
  EXPECT_EQ(parts_->services.views.events.newest(),
            before + static_cast<std::uint64_t>(now.count()));
}

TEST_F(Restored, BeginsALogThatGoesOnFromTheOldOne) {
  const model::TaskPtr task = completed_task();
  const std::string old_keys = log().verifier_keys();
  become_a_copy();
  EXPECT_THAT(try_open().error().message, testing::HasSubstr("has ended"));
  open_with_log("second.example");

  ASSERT_EQ(log().ended().size(), 1U);
  const ReceiptLog::Ended& ended = log().ended().front();
  EXPECT_EQ(ended.keys, old_keys);
  EXPECT_EQ(ended.name(), "log.example");
  const auto checkpoint =
      log::open_checkpoint(ended.checkpoint, log::parse_verifier_keys(ended.keys).value());
  ASSERT_TRUE(checkpoint.has_value()) << checkpoint.error().message;
  EXPECT_EQ(checkpoint->checkpoint.tree, log().published()->tree.head());

  const IssuedReceipt issued = log().find(task->id).value().value();
  const auto keys = log::parse_verifier_keys(log().verifier_keys()).value();
  const std::string evidence = log().with_evidence(issued, *log().published()).value();
  EXPECT_TRUE(log::verify_receipt(evidence, keys).has_value());
}

TEST_F(Restored, KeepsTheNameOfItsLog) {
  completed_task();
  become_a_copy();
  open_with_log("second.example");
  completed_task();
  options_.receipts.keys = {log::SignerKey::generate("third.example", random_).value()};
  EXPECT_THAT(try_open().error().message, testing::HasSubstr("second.example"));
}

}  // namespace
}  // namespace vcp::server
