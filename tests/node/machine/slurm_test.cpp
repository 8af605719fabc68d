// SPDX-License-Identifier: Apache-2.0
#include "machine/slurm.hpp"

#include <gtest/gtest.h>

#include <map>
#include <utility>

#include "vcp/base/text/slurm_time.hpp"

namespace vcp::node::slurm {
namespace {

Environment job_with(std::map<std::string, std::string> variables) {
  return [variables = std::move(variables)](const char* name) -> const char* {
    const auto found = variables.find(std::string(name).substr(std::string_view("SLURM_").size()));
    return found == variables.end() ? nullptr : found->second.c_str();
  };
}

TEST(Slurm, MemoryPerProcessorCountsTheTasksProcessors) {
  const Share share =
      read_share(job_with({{"CPUS_ON_NODE", "8"}, {"CPUS_PER_TASK", "2"}, {"MEM_PER_CPU", "300"}}));
  EXPECT_EQ(share.processors, 2U);
  EXPECT_EQ(share.memory_mb, 600U);
}

TEST(Slurm, TheProcessesOfAStepShareTheirHost) {
  const Share share = read_share(job_with({{"NODEID", "2"},
                                           {"STEP_TASKS_PER_NODE", "1(x2),4"},
                                           {"JOB_CPUS_PER_NODE", "2,8(x2)"},
                                           {"MEM_PER_NODE", "4000"}}));
  EXPECT_EQ(share.processors, 2U);
  EXPECT_EQ(share.memory_mb, 1000U);
}

TEST(Slurm, ZeroIsNoLimitAndOtherFormsAreNamed) {
  const Share share = read_share(job_with({{"MEM_PER_NODE", "0"}, {"MEM_PER_CPU", "4G"}}));
  EXPECT_FALSE(share.processors || share.memory_mb);
  EXPECT_EQ(share.unreadable, std::vector<std::string>{"SLURM_MEM_PER_CPU"});
}

TEST(Slurm, AJobOfAnArrayIsNamedByItsIndex) {
  EXPECT_EQ(job_id(job_with({{"JOB_ID", "7"}, {"ARRAY_JOB_ID", "7"}, {"ARRAY_TASK_ID", "3"}})),
            "7_3");
}

TEST(Slurm, TimesHaveTheFormsOfSqueueAndSbatch) {
  EXPECT_EQ(parse_slurm_time("04:00:00"), std::chrono::hours(4));
  EXPECT_EQ(parse_slurm_time("1-2:30"), std::chrono::minutes(1590));
  EXPECT_EQ(parse_slurm_time("0:59"), std::chrono::seconds(59));
  EXPECT_EQ(parse_slurm_time("2-01:00:08"), std::chrono::seconds(176'408));
  for (const char* text : {"", "5", "INVALID", "1:2:3:4", "-1:00", "1:2-3", "1-", "1:00 "}) {
    EXPECT_FALSE(parse_slurm_time(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace vcp::node::slurm
