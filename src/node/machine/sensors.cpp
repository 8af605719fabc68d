// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/sensors.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "vcp/base/system/file.hpp"
#include "vcp/base/text/number.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

/// Processors shut down below this temperature, so a sensor that reports more is broken.
constexpr double kMaxPlausibleC = 120;

/// Motherboard monitoring chips. Only the board's manufacturer knows what their inputs measure.
constexpr std::array<std::string_view, 9> kBoardChips{"nct",    "it8",     "w83",  "f71",   "sch5",
                                                      "sch311", "dme1737", "lm78", "vt1211"};

/// Drivers for processor sensors whose names do not contain "cpu".
constexpr std::array<std::string_view, 5> kProcessorChips{"coretemp", "k8temp", "k10temp",
                                                          "zenpower", "x86_pkg_temp"};

struct Found {
  std::string chip;
  Reading reading;
};

bool is_board_chip(const Found& found) {
  return std::ranges::any_of(kBoardChips, [&](auto name) { return found.chip.starts_with(name); });
}

bool is_processor(const Found& found) {
  return found.chip.contains("cpu") ||
         std::ranges::find(kProcessorChips, found.chip) != kProcessorChips.end();
}

std::string text_of(const fs::path& path) { return first_line(path).value_or(""); }

void add(const fs::path& file, std::string chip, const std::string& label,
         std::vector<Found>& found) {
  const auto millidegrees = leading_number<int>(text_of(file));
  if (!millidegrees) return;
  std::string name = label.empty() ? chip : chip + "/" + label;
  found.push_back({.chip = std::move(chip),
                   .reading = {.celsius = *millidegrees / 1000.0, .sensor = std::move(name)}});
}

std::vector<fs::path> files_in(const fs::path& directory) {
  std::vector<fs::path> found;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(directory, ignored))
    found.push_back(entry.path());
  std::ranges::sort(found);
  return found;
}

std::vector<Found> find_all(const fs::path& root) {
  std::vector<Found> found;
  for (const fs::path& zone : files_in(root / "sys/class/thermal")) {
    if (text_of(zone / "mode") == "disabled") continue;
    const std::string type = text_of(zone / "type");
    add(zone / "temp", type.empty() ? zone.filename().string() : type, "", found);
  }
  for (const fs::path& chip : files_in(root / "sys/class/hwmon")) {
    const std::string name = text_of(chip / "name");
    for (const fs::path& file : files_in(chip)) {
      const std::string input = file.filename();
      if (!input.starts_with("temp") || !input.ends_with("_input")) continue;
      const std::string sensor = input.substr(0, input.find('_'));  // "temp1"
      if (text_of(chip / (sensor + "_fault")) == "1") continue;
      const std::string label = text_of(chip / (sensor + "_label"));
      add(file, name.empty() ? chip.filename().string() : name, label.empty() ? sensor : label,
          found);
    }
  }
  return found;
}

}  // namespace

std::vector<Reading> Sensors::read() const {
  std::vector<Found> found = find_all(root_);
  if (!chosen_.empty()) {
    std::erase_if(found, [this](const Found& each) {
      return std::ranges::none_of(chosen_, [&](const std::string& name) {
        return name == each.chip || name == each.reading.sensor;
      });
    });
  } else if (std::ranges::any_of(found, is_processor)) {
    std::erase_if(found, is_board_chip);
  }
  std::vector<Reading> readings;
  for (Found& each : found) {
    if (each.reading.celsius < kMaxPlausibleC) readings.push_back(std::move(each.reading));
  }
  return readings;
}

std::optional<Reading> Sensors::hottest() const {
  const std::vector<Reading> readings = read();
  const auto hottest = std::ranges::max_element(readings, {}, &Reading::celsius);
  return hottest == readings.end() ? std::nullopt : std::optional(*hottest);
}

}  // namespace vcp::node
