// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/text/slurm_time.hpp"
#include "vcp/base/time.hpp"

namespace vcp {

/// Reads a number with a unit, such as "30d".
[[nodiscard]] inline std::optional<Duration> parse_duration(std::string_view text) {
  using namespace std::chrono_literals;
  static const std::map<char, Duration> kUnits{{'s', 1s}, {'m', 1min}, {'h', 1h}, {'d', 24h}};
  constexpr std::size_t kMaxDigits = 9;
  const std::size_t digits = text.find_first_not_of("0123456789");
  if (digits == 0 || digits > kMaxDigits || digits + 1 != text.size()) return std::nullopt;
  const auto unit = kUnits.find(text.back());
  if (unit == kUnits.end()) return std::nullopt;
  return std::stoi(std::string(text)) * unit->second;
}

/// Reads a number with a unit, a plain number of seconds, or a time such as 04:00:00.
[[nodiscard]] inline std::optional<Duration> duration_of(const std::string& setting) {
  if (const auto time = parse_slurm_time(setting)) return *time;
  const auto with_unit = parse_duration(setting);
  return with_unit ? with_unit : parse_duration(setting + "s");
}

/// Returns what is wrong with a setting for `duration_of`, or "" if it is valid and positive.
[[nodiscard]] inline std::string positive_duration_problem(const std::string& setting) {
  if (duration_of(setting) > Duration::zero()) return "";
  return "'" + setting +
         "' is not a positive number of seconds, one followed by s, m, h or d, or HH:MM:SS";
}

}  // namespace vcp
