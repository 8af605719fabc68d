// SPDX-License-Identifier: Apache-2.0
#include "limits.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "intervals.hpp"

namespace vcp::log {
namespace {

/// The value that a coordinator gives to a limit that a submission leaves out.
struct DefaultLimit {
  std::string_view name;
  std::int64_t value = 0;
};

using DefaultLimits = std::array<DefaultLimit, 5>;

constexpr DefaultLimits default_limits(std::int64_t gas, std::int64_t output_bytes,
                                       std::int64_t files_bytes) {
  return {{{.name = "gas", .value = gas},
           {.name = "memory_mb", .value = 256},
           {.name = "output_bytes", .value = output_bytes},
           {.name = "files_bytes", .value = files_bytes},
           {.name = "scratch_bytes", .value = 0}}};
}

constexpr DefaultLimits kLimitsOfTask = default_limits(1'000'000'000'000'000, 64 << 20, 0);
constexpr DefaultLimits kLimitsOfSegment = default_limits(1'000'000'000'000'000, 64 << 20, 1 << 30);
constexpr DefaultLimits kLimitsWithCheckpoints = default_limits(std::int64_t{1} << 62, 64 << 20, 0);
constexpr DefaultLimits kLimitsOfFirstRelease = default_limits(10'000'000'000, 1 << 20, 0);

bool is_limit(Member own, std::int64_t value) {
  return own.exists() ? own.count() == value : value == 0;
}

/// Returns whether each limit that was left out of the submission has its default.
bool has_default_limits(Member given, Member own, const DefaultLimits& defaults) {
  return std::ranges::all_of(defaults, [&](const DefaultLimit& limit) {
    return !given[limit.name].is_null() || is_limit(own[limit.name], limit.value);
  });
}

/// Returns whether each limit that was given as a number has that value.
bool has_stated_limits(Member given, Member own) {
  return std::ranges::all_of(given.names(), [&](const std::string& name) {
    const Member limit = given[name];
    return limit.is_null() ||
           (own[name].exists() ? is_same_count(limit, own[name]) : limit.integer() == 0);
  });
}

/// Returns whether the request determines every limit. A later release may add limits, whose
/// defaults are not known here. The interval of checkpoints has a rule of its own.
bool determines_all_limits(Member given, Member own) {
  const auto is_given = [&](const DefaultLimit& limit) { return given[limit.name].exists(); };
  const auto is_determined = [&](const std::string& name) {
    return std::ranges::find(kLimitsOfTask, name, &DefaultLimit::name) != kLimitsOfTask.end() ||
           name == "checkpoint_interval" || (given[name].exists() && !given[name].is_null());
  };
  return std::ranges::all_of(kLimitsOfTask, is_given) &&
         std::ranges::all_of(own.names(), is_determined);
}

const DefaultLimits& defaults_for(Member receipt) {
  if (has_checkpoints(receipt)) return kLimitsWithCheckpoints;
  return receipt["clock_ns"].exists() ? kLimitsOfSegment : kLimitsOfTask;
}

}  // namespace

Comparison compare_limits(Member given, Member receipt) {
  const Member own = receipt["limits"];
  if (!given.is(json::Kind::object) || !has_stated_limits(given, own)) return Comparison::differs;
  if (has_default_limits(given, own, defaults_for(receipt))) {
    return determines_all_limits(given, own) ? Comparison::matches : Comparison::impossible;
  }
  // A receipt does not name its release, so these limits may be right or may have been lowered.
  const bool may_be_old =
      receipt["version"].integer() == 1 && has_default_limits(given, own, kLimitsOfFirstRelease);
  return may_be_old ? Comparison::impossible : Comparison::differs;
}

}  // namespace vcp::log
