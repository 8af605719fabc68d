// SPDX-License-Identifier: Apache-2.0
#include "preemption.hpp"

#include <algorithm>
#include <chrono>

#include "records/tasks.hpp"
#include "replication/quorum.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::scheduler {
namespace {

/// A task that was cut short asks for this multiple of the time that it had.
constexpr int kTimeGrowth = 4;

/// The least that a task asks for once it has outlasted the whole life of a node.
constexpr Duration kLeastAfterWholeLife = std::chrono::minutes(5);

Duration life_of(const Node& node) {
  return std::chrono::seconds(node.registration.life_sec.value_or(0));
}

/// Returns for how long a node counts as new, and for how long as ending.
Duration margin_of(const Node& node) {
  return std::max<Duration>(life_of(node) / 10, std::chrono::seconds(5));
}

/// A time limit may be far above what the task takes, so asking for all of it at once would strand
/// a short task that merely began too late.
Duration time_to_ask_for(const Lease& lease, const Node& node, Time now) {
  const Time end = std::min(node.ends_at.value_or(now), now);  // Pre-emption may come first.
  const Duration had = std::clamp(end - lease.granted_at, Duration::zero(), life_of(node));
  const Duration of_new_node = life_of(node) - margin_of(node);
  if (had >= of_new_node) return std::max(kTimeGrowth * had, kLeastAfterWholeLife);
  return std::min(std::max(kTimeGrowth * had, margin_of(node)), of_new_node);
}

}  // namespace

bool has_reached_its_end(const Node& node, Duration heartbeat_interval) {
  return node.time_left && *node.time_left <= margin_of(node) + heartbeat_interval;
}

void insist_on_more_time(Task& task, const Lease& lease, const Node& node, Time now) {
  const Duration asked = std::min(time_to_ask_for(lease, node, now), time_limit(task));
  const auto whole_seconds = std::chrono::ceil<std::chrono::seconds>(asked).count();
  TimeNeed need = *task.time_need;
  need.seconds = std::max(need.seconds, static_cast<std::uint32_t>(whole_seconds));
  // Otherwise a cheat could keep all honest nodes with a time limit away, by feigning its own end.
  if (replication_of(task).is_verified()) {
    need.parties.push_back(node.party());
    sort_unique(need.parties);
  }
  task.time_need = std::move(need);
}

}  // namespace vcp::scheduler
