// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/train.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace vcp::node {
namespace {

using ::testing::HasSubstr;

class TrainTest : public ::testing::Test {
 protected:
  Report train(const std::string& owner) {
    Lease lease;
    lease.training = TrainingOrder{.job_id = "j", .round = 3, .owner = owner};
    return execute_({.lease = lease, .module = {}, .input = {}, .stop = stop_.get_token()});
  }

  std::stop_source stop_;
  Result<> answer_;
  std::string sent_;
  Execute execute_ = with_training(
      [](const Job& job) -> Report {
        return {.status = RunStatus::ok,
                .output = job.directories.empty() ? "" : job.directories.front().name};
      },
      {.directories = {{.name = "/data", .path = "/srv"}}, .owners = {"ann"}},
      [this](const TrainingOrder&, std::string_view update, const std::stop_token&) {
        sent_ = update;
        return answer_;
      });
};

TEST_F(TrainTest, TheUpdateGoesToItsRoundAndNotIntoTheResult) {
  const Report report = train("ann");
  EXPECT_EQ(report.status, RunStatus::ok);
  EXPECT_EQ(report.output, "");
  EXPECT_EQ(sent_, "/data");
}

TEST_F(TrainTest, AModuleOfAnotherOwnerIsNotEvenRun) {
  const Report report = train("bob");
  EXPECT_EQ(report.status, RunStatus::module_invalid);
  EXPECT_THAT(report.detail, HasSubstr("bob"));
  EXPECT_EQ(sent_, "");
}

TEST_F(TrainTest, AnUpdateThatIsWrongIsTheModulesFault) {
  answer_ = fail(Code::invalid, "tensor w has a NaN");
  const Report report = train("ann");
  EXPECT_EQ(report.status, RunStatus::module_invalid);
  EXPECT_THAT(report.detail, HasSubstr("NaN"));
}

TEST_F(TrainTest, AnUpdateThatComesTooLateIsHandedBack) {
  answer_ = fail(Code::conflict, "round 3 is closed");
  EXPECT_EQ(train("ann").status, RunStatus::handed_back);
}

TEST_F(TrainTest, AnUpdateThatWasBrokenOffIsCancelled) {
  stop_.request_stop();
  answer_ = fail(Code::unavailable, "it is no longer needed");
  EXPECT_EQ(train("ann").status, RunStatus::cancelled);
}

TEST_F(TrainTest, OtherTasksSeeNoData) {
  const Lease lease;
  EXPECT_EQ(execute_({.lease = lease, .module = {}, .input = {}, .stop = {}}).output, "");
}

}  // namespace
}  // namespace vcp::node
