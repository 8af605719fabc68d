// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace vcp {

using Duration = std::chrono::milliseconds;

/// A time in UTC, with millisecond precision.
using Time = std::chrono::sys_time<Duration>;

/// Formats a time as RFC 3339 in UTC, with milliseconds: "2026-01-31T09:30:00.250Z".
[[nodiscard]] std::array<char, 24> rfc3339_text(Time time);
[[nodiscard]] std::string to_rfc3339(Time time);

/// Parses RFC 3339 with any offset, truncating to milliseconds. Returns nullopt if malformed.
[[nodiscard]] std::optional<Time> parse_rfc3339(std::string_view text);

/// A source of time. Tests and the simulation supply their own implementations.
class Clock {
 public:
  virtual ~Clock() = default;

  /// Returns the wall-clock time, which jumps when the clock is adjusted or the machine resumes.
  [[nodiscard]] virtual Time now() const = 0;

  /// Returns a monotonic time for measuring durations. It cannot be adjusted, and stops while the
  /// machine is suspended. Only differences are meaningful.
  [[nodiscard]] virtual Time steady() const { return now(); }
};

/// The machine's clocks. Thread-safe.
class SystemClock final : public Clock {
 public:
  [[nodiscard]] Time now() const override;
  [[nodiscard]] Time steady() const override;
};

}  // namespace vcp
