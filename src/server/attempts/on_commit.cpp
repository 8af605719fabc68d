// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "vcp/base/try.hpp"
#include "vcp/model/history.hpp"
#include "vcp/model/protocol/log_cut.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::server {
namespace {

/// Cuts a log down to `size` bytes, and keeps its start and its end.
void shorten_log(model::AttemptLog& log, std::size_t size) {
  KeptLog kept = as_text(protocol::kept_log(std::move(log.text), log.cut), size);
  log.cut = protocol::cut_of(kept);
  log.text = std::move(kept.text);
}

/// Returns whether a lease's stretch has become part of the task's own log, or has left the record.
bool is_past_stretch(const model::Task& task, Epoch epoch) {
  if (!task.stretches || std::ranges::count(task.leases, epoch, &model::Lease::epoch) > 0) {
    return false;
  }
  return std::ranges::none_of(task.history->leases, [epoch](const model::EndedLease& ended) {
    return ended.lease.epoch == epoch && ended.outcome != RunStatus::paused;
  });
}

/// Fits the logs of a task that has a history into their room, and charges them to its owner.
void admit_logs(Views& views, model::Task& task) {
  const auto is_in_result = [&task](const model::AttemptLog& log) {
    if (is_past_stretch(task, log.epoch)) return true;
    return std::ranges::any_of(task.node_results, [&log](const model::NodeResult& each) {
      return each.lease.epoch == log.epoch && !each.result->log.empty();
    });
  };
  const std::uint64_t counted = task.history->counted_bytes;
  std::uint64_t bytes = 0;
  for (const model::AttemptLog& log : task.history->logs) bytes += log.text.size();
  if (bytes == counted && std::ranges::none_of(task.history->logs, is_in_result)) return;

  const std::string& owner = task.spec->owner;
  const std::uint64_t quota = views.policy(owner).max_stored_bytes;
  const std::uint64_t unused = quota - std::min(quota, views.usage.of(owner));
  const std::uint64_t room =
      std::min(kMaxAttemptLogBytes, counted + std::min(unused, kMaxAttemptLogBytes));

  model::TaskHistory history = *task.history;
  std::erase_if(history.logs, is_in_result);
  history.counted_bytes = 0;
  for (model::AttemptLog& log : history.logs | std::views::reverse) {
    if (const std::uint64_t left = room - history.counted_bytes; log.text.size() > left) {
      shorten_log(log, left);
      (room < kMaxAttemptLogBytes ? log.hit_quota : log.hit_limit) = true;
    }
    history.counted_bytes += log.text.size();
  }
  views.usage.resize(owner, counted, history.counted_bytes);
  task.history = std::make_shared<const model::TaskHistory>(std::move(history));
}

bool awaits_log(const model::Task& task, const scheduler::Report& report) {
  if (task.status != model::TaskStatus::cancelled || !task.history) return false;
  const auto is_senders = [&report](const model::EndedLease& each) {
    return each.lease.epoch == report.epoch && each.lease.node == report.node &&
           each.outcome == RunStatus::cancelled;
  };
  const model::AttemptLog* const kept = model::find_log(task, report.epoch);
  // A report with only the start of a log would otherwise be taken again and again.
  const bool is_news = kept == nullptr ||
                       (kept->is_partial && !model::log_of(report.epoch, report.result).is_partial);
  return is_news && model::replication_of(task).keeps_logs &&
         std::ranges::any_of(task.history->leases, is_senders);
}

}  // namespace

void AttemptLogs::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  Services& services = cycle.transaction.services;
  services.live_logs.save(changes.tasks);
  for (const auto& [task, durable] : changes.tasks) {
    if (durable && task->history) admit_logs(services.views, *task);
  }
}

void AttemptLogs::close(CommitCycle& cycle) {
  Transaction& transaction = cycle.transaction;
  for (const TaskId& id : transaction.services.live_logs.unsaved(std::nullopt)) {
    transaction.scheduler.touch(transaction.now, id);
  }
}

Result<> keep_late_log(Transaction& transaction, const model::Task& ended,
                       const scheduler::Report& report) {
  if (report.result.log.empty() || !awaits_log(ended, report)) return {};
  VCP_TRY_ASSIGN(const bool is_kept, transaction.views.tasks.is_kept(ended.id));
  if (!is_kept) return {};
  const auto task = std::make_shared<model::Task>(ended);
  model::add_logs(*task, {model::log_of(report.epoch, report.result)});
  admit_logs(transaction.views, *task);
  task->commit = transaction.commit;
  transaction.batch.put(store::Table::finished, task->id.view(), encode(*task));
  transaction.views.tasks.amend(task);
  return {};
}

}  // namespace vcp::server
