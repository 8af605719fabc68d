// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <optional>
#include <vector>

#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "tasks/retries.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::SetPtr;

namespace {

/// Makes a task wait for the replacements of retried tasks, and read their files.
void follow_replacements(model::TaskSpec& spec, const RetrySetTasks::Replacements& replacements) {
  const std::vector<model::WorkId> predecessors = spec.after->work;
  for (const model::WorkId& id : predecessors) {
    const auto found = replacements.find(id);
    if (found != replacements.end()) replace_predecessor(spec, id, found->second);
  }
}

}  // namespace

Result<SetPtr> CreateSet::run(Transaction& transaction) const {
  VCP_TRY(transaction.views.may_store(spec.owner, 0, 1));
  return transaction.scheduler.create_set(transaction.now, spec);
}

Result<SetPtr> CancelSet::run(Transaction& transaction) const {
  return transaction.scheduler.cancel_set(transaction.now, id);
}

Result<SetPtr> ReopenSet::run(Transaction& transaction) const {
  return transaction.scheduler.reopen_set(transaction.now, id);
}

Result<RetrySetTasks::Replacements> RetrySetTasks::run(Transaction& transaction) {
  std::optional<Error> first_error;
  for (auto& [replaced, submit, start] : tasks) {
    follow_replacements(submit.spec, replacements);
    const Result<model::TaskPtr> task = submit.run(transaction);
    if (task) {
      start.apply(transaction, *task);
      note_replaced(transaction.batch, (*task)->spec->set->set, replaced);
      replacements[{replaced.bytes}] = {(*task)->id.bytes};
    } else if (task.error().code == Code::rate_limited) {
      return fail(Code::rate_limited, task.error().message + ", so not all tasks were retried");
    } else if (!first_error) {
      first_error = task.error();
    }
  }
  if (first_error) return std::unexpected(std::move(*first_error));
  return std::move(replacements);
}

Result<SetPtr> GetSet::run(Transaction& transaction) const {
  SetPtr set = transaction.scheduler.find_set(id);
  if (!set) return not_found("set");
  return set;
}

}  // namespace vcp::server
