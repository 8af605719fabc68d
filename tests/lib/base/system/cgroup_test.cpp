// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/cgroup.hpp"

#include <gtest/gtest.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>

#include "lib/store/directory.hpp"

namespace vcp {
namespace {

class CgroupTest : public ::testing::Test {
 protected:
  Cgroup cgroup() const { return Cgroup(root_.path()); }

  void write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((root_.path() / name).parent_path());
    std::ofstream(root_.path() / name) << text;
  }

  store::TemporaryDirectory root_;
};

TEST_F(CgroupTest, AMachineWithoutAnySetsNoBounds) {
  EXPECT_FALSE(cgroup().processors() || cgroup().memory_limit() || cgroup().memory_percent());
}

TEST_F(CgroupTest, TheSmallestBoundOfTheGroupsAroundHolds) {
  write("proc/self/cgroup", "0::/outer/inner\n");
  write("sys/fs/cgroup/outer/cpu.max", "150000 100000\n");
  write("sys/fs/cgroup/outer/inner/cpu.max", "max 100000\n");
  write("sys/fs/cgroup/outer/memory.max", "1073741824\n");
  write("sys/fs/cgroup/outer/inner/memory.max", "max\n");
  EXPECT_EQ(cgroup().processors(), 1.5);
  EXPECT_EQ(cgroup().memory_limit(), 1U << 30);
}

TEST_F(CgroupTest, MemoryThatIsThrottledAboveABoundIsBoundedByIt) {
  write("proc/self/cgroup", "0::/\n");
  write("sys/fs/cgroup/memory.max", "2000\n");
  write("sys/fs/cgroup/memory.high", "1000\n");
  EXPECT_EQ(cgroup().memory_limit(), 1000U);
}

TEST_F(CgroupTest, VersionOneHasAHierarchyForEachController) {
  write("proc/self/cgroup", "4:memory:/box/a\n3:cpuacct,cpu:/box/a\n0::/\n");
  write("sys/fs/cgroup/cpu/box/cpu.cfs_quota_us", "50000\n");
  write("sys/fs/cgroup/cpu/box/cpu.cfs_period_us", "100000\n");
  write("sys/fs/cgroup/cpu/box/a/cpu.cfs_quota_us", "-1\n");
  write("sys/fs/cgroup/cpu/box/a/cpu.cfs_period_us", "100000\n");
  write("sys/fs/cgroup/memory/box/memory.limit_in_bytes", "5000\n");
  write("sys/fs/cgroup/memory/box/a/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_EQ(cgroup().processors(), 0.5);
  EXPECT_EQ(cgroup().memory_limit(), 5000U);
}

TEST_F(CgroupTest, AContainerSeesItsOwnGroupAtTheMountWhateverItsPath) {
  write("proc/self/cgroup", "4:memory:/docker/1f/task\n");
  write("proc/self/mountinfo",
        "36 35 0:30 /docker/1f /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n");
  write("sys/fs/cgroup/memory/task/memory.limit_in_bytes", "4000\n");
  EXPECT_EQ(cgroup().memory_limit(), 4000U);
}

TEST_F(CgroupTest, WhatIsMountedCountsWhereProcTellsNothing) {
  write("sys/fs/cgroup/cpu.max", "200000 100000\n");
  EXPECT_EQ(cgroup().processors(), 2);
}

TEST_F(CgroupTest, FilesThatWereReadAreNoMemoryInUse) {
  write("proc/self/cgroup", "0::/\n");
  write("sys/fs/cgroup/memory.max", "1000\n");
  write("sys/fs/cgroup/memory.current", "990\n");
  write("sys/fs/cgroup/memory.stat",
        "anon 190\nfile 750\nactive_file 300\ninactive_file 400\nslab_reclaimable 100\n");
  EXPECT_DOUBLE_EQ(*cgroup().memory_percent(), 19);
}

TEST_F(CgroupTest, FilesThatWereReadAreNoMemoryInUseInVersionOne) {
  write("proc/self/cgroup", "4:memory:/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "1000\n");
  write("sys/fs/cgroup/memory/memory.usage_in_bytes", "900\n");
  write("sys/fs/cgroup/memory/memory.stat",
        "inactive_file 1\ntotal_active_file 100\ntotal_inactive_file 600\n");
  EXPECT_DOUBLE_EQ(*cgroup().memory_percent(), 20);
}

TEST_F(CgroupTest, TheGroupThatIsNearestToItsLimitTells) {
  write("proc/self/cgroup", "0::/outer/inner\n");
  write("sys/fs/cgroup/outer/memory.max", "1000\n");
  write("sys/fs/cgroup/outer/memory.current", "900\n");
  write("sys/fs/cgroup/outer/inner/memory.max", "800\n");
  write("sys/fs/cgroup/outer/inner/memory.current", "400\n");
  EXPECT_DOUBLE_EQ(*cgroup().memory_percent(), 90);
}

TEST_F(CgroupTest, AQuotaIsRoundedUpToWholeProcessors) {
  write("sys/fs/cgroup/cpu.max", "10000 100000\n");
  EXPECT_EQ(usable_processors(cgroup()), 1U);
}

TEST(Processors, AreCountedAlsoWhereTheKernelKnowsOfThousands) {
  constexpr std::size_t kKernelBytes = 8192 / 8;
  const auto read = [](std::size_t bytes, void* mask) {
    if (bytes < kKernelBytes) return false;
    std::memset(mask, 0xff, 1536 / 8);
    return true;
  };
  EXPECT_EQ(detail::count_processors(read), 1536U);
}

}  // namespace
}  // namespace vcp
