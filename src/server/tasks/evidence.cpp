// SPDX-License-Identifier: Apache-2.0
#include "evidence.hpp"

#include <memory>
#include <string>
#include <utility>

#include "nodes/conviction.hpp"
#include "records/keys.hpp"
#include "state/tasks/reuse.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::CheckOutcome;
using scheduler::Finding;
using store::Table;

namespace {

/// Makes a result suspect without catching a node.
void refute_without_blame(Transaction& transaction, const model::Task& task) {
  const TaskId original = task.reused ? task.reused->task : task.id;
  transaction.batch.put(Table::meta, std::string(kRefutedKeys).append(original.view()),
                        original.view());
  transaction.views.offenders.add_refuted(original);
  if (const std::string key = equality_key(*task.spec); !key.empty()) {
    transaction.batch.erase(Table::equal, key);
  }
}

Result<> note_in_task(Transaction& transaction, const Finding& finding) {
  Views& views = transaction.views;
  VCP_TRY_ASSIGN(const bool is_kept, views.tasks.is_kept(finding.task));
  VCP_TRY_ASSIGN(const model::TaskPtr before, views.tasks.find(finding.task));
  if (!is_kept || !before) return {};
  if (before->later_check && !before->was_found(CheckOutcome::not_compared)) return {};
  const auto task = std::make_shared<model::Task>(*before);
  task->later_check = model::LaterCheck{transaction.now, finding.outcome, finding.detail};
  task->commit = transaction.commit;
  transaction.batch.put(Table::finished, task->id.view(), encode(*task));
  views.tasks.amend(task);
  if (finding.outcome == CheckOutcome::wrong && finding.culprits.empty()) {
    refute_without_blame(transaction, *task);
  }
  if (finding.outcome == CheckOutcome::right && !views.offenders.empty()) {
    views.doubts.note_repair();
  }
  return {};
}

Result<> apply_finding(Transaction& transaction, const Finding& finding) {
  for (const auto& [lease, is_doubt] : finding.culprits) {
    VCP_TRY(convict_holder(transaction, lease,
                           {.node = lease.node, .task = finding.task, .is_doubt = is_doubt}));
  }
  return note_in_task(transaction, finding);
}

}  // namespace

void record_finding(Transaction& transaction, const Finding& finding) {
  if (const Result<> applied = apply_finding(transaction, finding); !applied) {
    spdlog::error("cannot record the check of task {}; check it again: {}",
                  finding.task.to_string(), applied.error().message);
  }
}

std::vector<Finding> find_refuted_results(const Views& views, const model::Task& task,
                                          const scheduler::OwnResult& own) {
  const auto others = find_same_runs(views.store, views.tasks, *task.spec);
  if (!others) {
    spdlog::warn("cannot compare the run of task {} with earlier results: {}", task.id.to_string(),
                 others.error().message);
    return {};
  }
  std::vector<Finding> refuted;
  for (const model::TaskPtr& other : *others) {
    if (other->id == task.id || other->checks.is_confirmed_by_rerun()) continue;
    Finding finding = scheduler::judge_completed(*other, own);
    if (finding.outcome != CheckOutcome::wrong || finding.is_doubt) continue;
    std::erase_if(finding.culprits, [](const scheduler::Culprit& each) { return each.is_doubt; });
    finding.detail += "; this was its run of the same task " + task.id.to_string();
    refuted.push_back(std::move(finding));
  }
  return refuted;
}

}  // namespace vcp::server
