// SPDX-License-Identifier: Apache-2.0
#include "nodes/node_protocol.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/fixture.hpp"

namespace vcp::server {
namespace {

constexpr std::size_t kMaxInlineBytes = std::size_t{64} * 1024;
constexpr std::size_t kMaxInlineInputs = 128;  // of 64 KiB each: 8 MiB

class HandoverTest : public CoordinatorTest {
 protected:
  static scheduler::Offer offer(model::Payload input) {
    auto spec = std::make_shared<model::TaskSpec>();
    spec->input = std::move(input);
    auto task = std::make_shared<model::Task>();
    task->spec = std::move(spec);
    scheduler::Offer offer;
    offer.task = std::move(task);
    return offer;
  }

  static model::Payload in_record(const std::string& bytes) {
    model::Payload payload;
    payload.bytes = bytes;
    payload.size = bytes.size();
    return payload;
  }

  static model::Payload absent(const std::string& bytes) {
    model::Payload payload;
    payload.content = sha256(bytes);
    payload.size = bytes.size();
    return payload;
  }

  model::Payload on_disk(const std::string& bytes) {
    pins_.push_back(parts_->services.contents.put(bytes).value());
    return absent(bytes);
  }

  std::vector<LeasedInput> read(const std::vector<scheduler::Offer>& offers) {
    return await(read_inputs(parts_->core, offers));
  }

 private:
  std::vector<Contents::Pin> pins_;
};

TEST_F(HandoverTest, InputsComeInTheOrderOfTheirOffers) {
  const std::vector offers{offer(in_record("first")), offer(on_disk("second")),
                           offer(in_record("third"))};
  const auto inputs = read(offers);
  ASSERT_EQ(inputs.size(), 3U);
  EXPECT_EQ(inputs[0].bytes, "first");
  EXPECT_EQ(inputs[1].bytes, "second");
  EXPECT_EQ(inputs[2].bytes, "third");
}

TEST_F(HandoverTest, AnInputOfNoBytesIsNothingToFetch) {
  const auto inputs = read({offer({})});
  ASSERT_EQ(inputs.size(), 1U);
  EXPECT_TRUE(inputs[0].bytes.empty());
  EXPECT_FALSE(inputs[0].as_blob);
}

TEST_F(HandoverTest, ContentUpToTheBoundGoesWithTheLease) {
  const std::string bytes(kMaxInlineBytes, 'x');
  const auto inputs = read({offer(on_disk(bytes))});
  EXPECT_EQ(inputs.at(0).bytes, bytes);
  EXPECT_FALSE(inputs.at(0).as_blob);
}

TEST_F(HandoverTest, ContentAboveTheBoundIsLeftToFetch) {
  const auto inputs = read({offer(on_disk(std::string(kMaxInlineBytes + 1, 'x')))});
  EXPECT_TRUE(inputs.at(0).bytes.empty());
  EXPECT_TRUE(inputs.at(0).as_blob);
}

TEST_F(HandoverTest, ContentBeyondTheBoundOnAllIsLeftToFetch) {
  const model::Payload payload = on_disk(std::string(kMaxInlineBytes, 'x'));
  const std::vector offers(kMaxInlineInputs + 1, offer(payload));
  const auto inputs = read(offers);
  ASSERT_EQ(inputs.size(), offers.size());
  EXPECT_FALSE(inputs[kMaxInlineInputs - 1].as_blob);
  EXPECT_TRUE(inputs[kMaxInlineInputs].as_blob);
  EXPECT_TRUE(inputs[kMaxInlineInputs].bytes.empty());
}

TEST_F(HandoverTest, ContentThatCannotBeReadIsLeftToFetch) {
  const auto inputs = read({offer(absent("gone")), offer(on_disk("there"))});
  EXPECT_TRUE(inputs.at(0).as_blob);
  EXPECT_FALSE(inputs.at(1).as_blob);
  EXPECT_EQ(inputs.at(1).bytes, "there");
}

class BusyHandoverTest : public HandoverTest {
 protected:
  BusyHandoverTest() {
    options_.max_pool_queue = 0;
    open();
  }
};

TEST_F(BusyHandoverTest, ContentIsLeftToFetchWhileThePoolIsFull) {
  const auto inputs = read({offer(on_disk("waits"))});
  EXPECT_TRUE(inputs.at(0).as_blob);
  EXPECT_TRUE(inputs.at(0).bytes.empty());
}

TEST(ReportedOutcome, IsTheOneOfThatName) {
  EXPECT_EQ(outcome_of(RunStatus::ok), RunStatus::ok);
  EXPECT_EQ(outcome_of(RunStatus::node_error), RunStatus::node_error);
}

TEST(ReportedOutcome, OfARunThatWasBrokenOffIsThatItWasHandedBack) {
  EXPECT_EQ(outcome_of(RunStatus::cancelled), RunStatus::handed_back);
}

}  // namespace
}  // namespace vcp::server
