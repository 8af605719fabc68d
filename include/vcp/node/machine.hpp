// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "vcp/base/system/cgroup.hpp"
#include "vcp/node/sensors.hpp"

namespace vcp::node {

/// Measurements since the previous sample. Values that cannot be read are left empty.
struct Sample {
  std::optional<double> cpu_percent = {};  ///< usage of all cores by all processes
  /// CPU usage excluding this process and its children.
  std::optional<double> others_cpu_percent = {};
  std::optional<double> memory_percent = {};
  std::optional<Reading> hottest = {};     ///< the hottest temperature sensor
  std::optional<double> power_watts = {};  ///< power drawn by the processors
};

/// The machine as reported by Linux in /proc and /sys, within the
/// limits of its cgroup (version 1 or 2), if any. Not thread-safe.
class Machine {
 public:
  /// `sensors` names the temperature sensors to read; if it is empty, all are read. `root` is
  /// prepended to every path, for tests.
  explicit Machine(std::vector<std::string> sensors = {}, const std::filesystem::path& root = "/")
      : root_(root), cgroup_(root), sensors_(root, std::move(sensors)) {}

  /// Returns the number of cores that this process can use: its CPU affinity, capped by the cgroup
  /// quota (rounded up).
  [[nodiscard]] std::uint32_t cores() const { return usable_processors(cgroup_); }

  /// Returns the amount of memory that this process can use, in MiB.
  [[nodiscard]] std::uint64_t memory_mb() const;

  /// Returns true if the machine is on mains power or has no battery.
  [[nodiscard]] bool on_mains() const;

  /// Measures usage since the last call. The first call cannot report CPU usage or power.
  [[nodiscard]] Sample sample(std::chrono::steady_clock::time_point now);

 private:
  struct CpuTimes {
    std::uint64_t busy = 0;
    std::uint64_t total = 0;
    std::uint64_t own = 0;
  };
  struct Energy {
    std::uint64_t microjoules;
    std::chrono::steady_clock::time_point at;
  };

  [[nodiscard]] std::optional<CpuTimes> cpu_times() const;
  void sample_cpu(Sample& sample);
  [[nodiscard]] std::optional<double> memory_percent() const;
  [[nodiscard]] std::optional<double> power_watts(std::chrono::steady_clock::time_point now);

  std::filesystem::path root_;
  Cgroup cgroup_;
  Sensors sensors_;
  std::optional<CpuTimes> last_cpu_;
  std::optional<Energy> last_energy_;
};

}  // namespace vcp::node
