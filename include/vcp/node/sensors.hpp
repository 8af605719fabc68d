// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace vcp::node {

/// A temperature and its sensor, such as "coretemp/Core 0" or "acpitz".
struct Reading {
  double celsius = 0;
  std::string sensor = {};
};

/// The machine's temperature sensors, read from /sys. Sensors that report a fault or an implausible
/// temperature are skipped. If the processor has its own sensor, the motherboard's monitoring chip
/// is skipped too: many of its inputs are unconnected but still report a temperature.
class Sensors {
 public:
  /// `chosen` lists the sensors to read, by chip name or sensor name; if it is empty, all are read.
  /// `root` is prepended to every path, for tests.
  explicit Sensors(std::filesystem::path root = "/", std::vector<std::string> chosen = {})
      : root_(std::move(root)), chosen_(std::move(chosen)) {}

  /// Returns the current readings of the selected sensors.
  [[nodiscard]] std::vector<Reading> read() const;

  [[nodiscard]] std::optional<Reading> hottest() const;

 private:
  std::filesystem::path root_;
  std::vector<std::string> chosen_;
};

}  // namespace vcp::node
