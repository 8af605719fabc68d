// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/history.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "vcp/model/replication.hpp"

namespace vcp::model {
namespace {

/// Gives the task a history of its own, because published records share the present one.
TaskHistory& edit_history(Task& task) {
  const auto copy =
      task.history ? std::make_shared<TaskHistory>(*task.history) : std::make_shared<TaskHistory>();
  task.history = copy;
  return *copy;
}

}  // namespace

AttemptLog log_of(Epoch epoch, const TaskResult& run) {
  AttemptLog log{.epoch = epoch, .text = run.log, .is_partial = run.log_truncated && !run.log_cut};
  if (run.log_cut) log.cut = *run.log_cut;
  return log;
}

const AttemptLog* find_log(const Task& task, Epoch epoch) {
  if (!task.history) return nullptr;
  const auto found = std::ranges::find(task.history->logs, epoch, &AttemptLog::epoch);
  return found == task.history->logs.end() ? nullptr : &*found;
}

void add_ended_leases(Task& task, std::span<const EndedLease> ended) {
  if (ended.empty() || replication_of(task).anonymous) return;
  std::vector<EndedLease>& leases = edit_history(task).leases;
  leases.insert(leases.end(), ended.begin(), ended.end());
  if (leases.size() <= kMaxEndedLeases) return;
  leases.erase(leases.begin(), leases.end() - static_cast<std::ptrdiff_t>(kMaxEndedLeases));
}

void add_logs(Task& task, std::vector<AttemptLog> logs) {
  std::erase_if(logs, [](const AttemptLog& log) { return log.text.empty(); });
  if (logs.empty() || !replication_of(task).keeps_logs) return;
  std::vector<AttemptLog>& kept = edit_history(task).logs;
  for (AttemptLog& log : logs) {
    const auto place = std::ranges::lower_bound(kept, log.epoch, {}, &AttemptLog::epoch);
    if (place != kept.end() && place->epoch == log.epoch) {
      *place = std::move(log);
    } else {
      kept.insert(place, std::move(log));
    }
  }
}

}  // namespace vcp::model
