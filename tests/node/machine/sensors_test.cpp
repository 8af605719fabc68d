// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/sensors.hpp"

#include <gtest/gtest.h>

#include <cmath>

#include "node/temporary_directory.hpp"

namespace vcp::node {
namespace {

class SensorsTest : public ::testing::Test {
 protected:
  /// A chip with one sensor.
  void add(const std::string& chip, const std::string& label, const std::string& millidegrees) {
    const std::string path = "sys/class/hwmon/hwmon" + std::to_string(chips_++) + "/";
    root_.write(path + "name", chip + "\n");
    root_.write(path + "temp1_label", label + "\n");
    root_.write(path + "temp1_input", millidegrees + "\n");
  }

  std::string hottest(std::vector<std::string> chosen = {}) const {
    const auto reading = Sensors(root_.path(), std::move(chosen)).hottest();
    return reading ? reading->sensor + " " + std::to_string(std::lround(reading->celsius)) : "none";
  }

  testing::TemporaryDirectory root_;
  int chips_ = 0;
};

TEST_F(SensorsTest, TheHottestCounts) {
  add("coretemp", "Core 0", "41000");
  add("nvme", "Composite", "62500");
  root_.write("sys/class/thermal/thermal_zone0/type", "acpitz\n");
  root_.write("sys/class/thermal/thermal_zone0/temp", "30000\n");
  EXPECT_EQ(hottest(), "nvme/Composite 63");
}

TEST_F(SensorsTest, WhatSaysThatItIsBrokenIsLeftOut) {
  add("coretemp", "Core 0", "41000");
  add("nvme", "Composite", "97000");
  root_.write("sys/class/hwmon/hwmon1/temp1_fault", "1\n");
  EXPECT_EQ(hottest(), "coretemp/Core 0 41");
}

TEST_F(SensorsTest, ADisabledZoneIsLeftOut) {
  root_.write("sys/class/thermal/thermal_zone0/temp", "97000\n");
  root_.write("sys/class/thermal/thermal_zone0/mode", "disabled\n");
  EXPECT_EQ(hottest(), "none");
}

TEST_F(SensorsTest, WhatNoRunningMachineHasIsLeftOut) {
  for (const char* value : {"127000", "127500", "128000", "255000", "120000", "", "x"}) {
    add("acpitz", "", value);
  }
  EXPECT_EQ(hottest(), "none");
}

TEST_F(SensorsTest, FreezingIsATemperature) {
  add("nvme", "Composite", "-5000");
  EXPECT_EQ(hottest(), "nvme/Composite -5");
}

TEST_F(SensorsTest, InputsOfTheBoardsChipCountOnlyWhereTheProcessorTellsNothing) {
  add("nct6798", "AUXTIN1", "98000");
  EXPECT_EQ(hottest(), "nct6798/AUXTIN1 98");
  add("k10temp", "Tctl", "41000");
  EXPECT_EQ(hottest(), "k10temp/Tctl 41");
}

TEST_F(SensorsTest, ItsOwnerMayChooseByChipOrByName) {
  add("nct6798", "SYSTIN", "35000");
  add("k10temp", "Tctl", "90000");
  EXPECT_EQ(hottest({"nct6798"}), "nct6798/SYSTIN 35");
  EXPECT_EQ(hottest({"nct6798/SYSTIN"}), "nct6798/SYSTIN 35");
  EXPECT_EQ(hottest({"coretemp"}), "none");
}

}  // namespace
}  // namespace vcp::node
