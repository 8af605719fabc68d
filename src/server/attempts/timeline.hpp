// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "vcp/model/task.hpp"

/// The attempts of a task, as its owner may see them.
namespace vcp::server {

/// One lease and what became of it. It points into the task's record.
struct TimelineEntry {
  Epoch epoch{};
  std::string_view node = {};
  const model::Lease* lease = nullptr;  ///< null if a release up to 0.3.0 kept only the failure
  std::optional<Time> ended_at = {};
  std::optional<RunStatus> outcome = {};  ///< unset while it runs
  std::string_view detail = {};
  const model::NodeResult* answer = nullptr;
};

struct Timeline {
  std::vector<TimelineEntry> attempts = {};  ///< in the order in which they began
  std::uint64_t omitted = 0;                 ///< leases that are not on record
};

/// Returns the attempts of a task. Anonymous training shows none, because even their times could
/// identify a node. Audits are left out, and not counted as omitted, until the task has ended.
[[nodiscard]] Timeline timeline_of(const model::Task& task);

/// Returns the log of an attempt, which is empty if none was received.
[[nodiscard]] model::AttemptLog log_of(const model::Task& task, const TimelineEntry& attempt);

/// Returns the log of the latest attempt that has one.
[[nodiscard]] model::AttemptLog latest_log(const model::Task& task);

/// Returns what has arrived of the log of a stretch that was cut off after the verified ones.
[[nodiscard]] KeptLog unreported_log(const model::Task& task);

}  // namespace vcp::server
