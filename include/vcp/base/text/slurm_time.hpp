// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "vcp/base/text/number.hpp"

namespace vcp {

/// Parses a length of time as Slurm writes it: `[HOURS:]MINUTES:SECONDS` or
/// `DAYS-HOURS[:MINUTES[:SECONDS]]`. A plain number is refused, since its unit is not evident.
[[nodiscard]] inline std::optional<std::chrono::seconds> parse_slurm_time(std::string_view text) {
  using std::chrono::seconds;
  const auto colons = std::ranges::count(text, ':');
  const bool has_days = text.contains('-');
  if (colons > 2 || (colons == 0 && !has_days)) return std::nullopt;
  constexpr seconds kDay = std::chrono::days(1);
  seconds unit = has_days ? kDay : seconds(colons == 2 ? 3600 : 60);
  seconds time{0};
  while (const auto count = take_number<std::uint32_t>(text)) {
    time += *count * unit;
    if (text.empty()) return time;
    if (text.front() != (unit == kDay ? '-' : ':')) break;
    text.remove_prefix(1);
    unit /= unit == kDay ? 24 : 60;
  }
  return std::nullopt;
}

}  // namespace vcp
