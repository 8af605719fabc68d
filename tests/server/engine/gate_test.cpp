// SPDX-License-Identifier: Apache-2.0
#include "engine/gate.hpp"

#include <gtest/gtest.h>

#include <cstddef>
#include <utility>
#include <vector>

namespace vcp::server {
namespace {

class GateTest : public ::testing::Test {
 protected:
  /// Makes clients wait for commit 1. The first to get a response sends another request.
  void let_wait(std::size_t clients) {
    std::vector<DurableGate::Resume> resumes;
    for (std::size_t client = 0; client < clients; ++client) {
      resumes.emplace_back([this, client](const Result<>& durable) {
        EXPECT_TRUE(durable.has_value());
        EXPECT_EQ(client, answered_++);
        if (client == 0) boost::asio::post(io_, [this] { answered_before_next_ = answered_; });
      });
    }
    gate_.begin(1);
    gate_.wait(1, std::move(resumes));
  }

  void reach() {
    gate_.reached(1, {});
    io_.run();
  }

  boost::asio::io_context io_;
  DurableGate gate_{io_, 0};
  std::size_t answered_ = 0;
  std::size_t answered_before_next_ = 0;
};

TEST_F(GateTest, AnswersHalfOfAConvoyAfterTheNextRequestsOfTheOtherHalf) {
  let_wait(64);
  reach();
  EXPECT_EQ(answered_before_next_, 32U);
  EXPECT_EQ(answered_, 64U);
}

TEST_F(GateTest, AnswersAllAtOnceWhileTheDiskHasAnotherCommit) {
  let_wait(64);
  gate_.begin(2);
  reach();
  EXPECT_EQ(answered_before_next_, 64U);
}

TEST_F(GateTest, AnswersAFewAtOnce) {
  let_wait(4);
  reach();
  EXPECT_EQ(answered_before_next_, 4U);
}

}  // namespace
}  // namespace vcp::server
