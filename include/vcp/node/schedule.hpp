// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::node {

/// The machine's conditions at a point in time, against which a Schedule is evaluated.
struct Conditions {
  std::chrono::minutes time_of_day{0};  ///< local time since midnight
  bool idle = false;                    ///< no other program needs the machine
  bool on_mains = false;
};

/// The rules for when the machine may run tasks: "idle", "mains", or a range of local time such as
/// "22:00-06:30" (end excluded). Ranges can cross midnight. Only one of several ranges has to
/// match; "idle" and "mains" apply in addition. An empty schedule always allows work.
class Schedule {
 public:
  /// Adds a rule. Fails with `invalid` if it cannot be parsed.
  [[nodiscard]] Result<> add(std::string_view rule);

  /// Returns why the machine may not run tasks now, such as "on battery", or an empty string.
  [[nodiscard]] std::string pause_reason(const Conditions& conditions) const;

 private:
  struct Hours {
    std::chrono::minutes from;
    std::chrono::minutes until;
  };

  bool idle_ = false;
  bool mains_ = false;
  std::vector<Hours> hours_;
};

/// Returns the time of day in the machine's current time zone.
[[nodiscard]] std::chrono::minutes local_time_of_day(std::chrono::sys_seconds now);

}  // namespace vcp::node
