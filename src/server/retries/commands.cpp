// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <utility>

#include "attempts.hpp"
#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Makes a task wait for the replacements of retried tasks, and read their files.
void follow_replacements(model::TaskSpec& spec, const RetryTasks::Replacements& replacements) {
  const std::vector<model::WorkId> predecessors = spec.after->work;
  for (const model::WorkId& id : predecessors) {
    const auto found = replacements.find(id);
    if (found != replacements.end()) replace_predecessor(spec, id, found->second);
  }
}

}  // namespace

Result<model::TaskPtr> RetryTask::run(Transaction& transaction) {
  const Views& views = transaction.views;
  const bool is_repair = submit.spec.repair() != nullptr;
  const bool replaces_row = submit.spec.set && !is_repair;
  if (replaces_row) submit.replaced_status = ended->status;
  VCP_TRY_ASSIGN(model::TaskPtr retry, submit.run(transaction));
  if (replaces_row) {
    note_replaced(transaction.batch, retry->spec->set->set, ended->id);
  } else if (is_repair) {
    note_repair(transaction.batch, ended->id, retry->id);
    transaction.has_changed_repairs = true;
  } else if ((is_retry_noted(*ended) || views.offenders.is_suspect(*ended)) &&
             views.tasks.is_kept(ended->id).value_or(false)) {
    note_retry(transaction.batch, ended->id, retry->id);
  }
  return start.apply(transaction, std::move(retry));
}

Result<RetryTasks::Outcome> RetryTasks::run(Transaction& transaction) {
  Outcome outcome{.replacements = std::move(replacements)};
  for (RetryTask& each : tasks) {
    follow_replacements(each.submit.spec, outcome.replacements);
    const Result<model::TaskPtr> task = each.run(transaction);
    if (task) {
      outcome.replacements[{each.ended->id.bytes}] = {(*task)->id.bytes};
    } else if (task.error().code == Code::rate_limited) {
      const std::string message = task.error().message + ", so not all tasks were retried";
      outcome.refusal = fail(Code::rate_limited, message).error();
      break;
    } else if (!outcome.refusal) {
      outcome.refusal = task.error();
    }
  }
  return outcome;
}

Result<model::SetPtr> ReopenSet::run(Transaction& transaction) const {
  return transaction.scheduler.reopen_set(transaction.now, id);
}

Result<bool> MarkRestart::run(Transaction& transaction) const {
  if (is_unfinished) {
    transaction.batch.put(store::Table::meta, restart_key(set), "");
  } else {
    transaction.batch.erase(store::Table::meta, restart_key(set));
  }
  return is_unfinished;
}

}  // namespace vcp::server
