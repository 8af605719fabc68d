// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <algorithm>

#include "engine/transaction.hpp"
#include "modules/commands.hpp"
#include "proofs/requirement.hpp"
#include "submit.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::TaskPtr;

namespace {

Result<> check_quota(const Views& views, const SubmitTask& command) {
  const model::TaskSpec& spec = command.spec;
  std::vector<StoredFile> contents;
  if (command.module) contents.push_back({command.module->digest, command.module->size});
  for (const model::Payload* payload : spec.payloads()) {
    contents.push_back({*payload->content, payload->size});
  }
  const bool begins_run = spec.segments && !spec.set;
  const std::uint64_t objects =
      std::uint64_t{command.module.has_value()} + std::uint64_t{begins_run};
  return views.may_store(spec.owner, views.added_bytes(spec.owner, contents), objects);
}

}  // namespace

Result<TaskPtr> SubmitTask::run(Transaction& transaction) {
  VCP_TRY(check_quota(transaction.views, *this));
  const auto is_known = [&] { return transaction.has_module(spec.owner, spec.module); };
  if (module && !is_known()) put_module(transaction, std::move(*module));
  if (runs_module(spec) && !is_known()) return no_such_module();
  // The circuit's files may have been replaced since the task was prepared.
  VCP_TRY(resolve_proof(transaction.views, spec.owner, spec));
  if (const auto& input = spec.input.content) {
    const bool is_pinned = std::ranges::find(pins, *input, &Contents::Pin::digest) != pins.end();
    if (!is_pinned && !transaction.views.blobs.find(spec.owner, *input))
      return no_such_input_blob();
  }
  return submit_task(transaction, std::move(spec), replaced_status);
}

Result<bool> IsCancelling::run(Transaction& transaction) {
  return transaction.scheduler.is_cancelling();
}

Result<TaskPtr> CancelTask::run(Transaction& transaction) const {
  if (transaction.scheduler.find_task(id)) return transaction.scheduler.cancel(transaction.now, id);
  VCP_TRY_ASSIGN(const TaskPtr ended, transaction.views.tasks.find(id));
  if (!ended) return fail(Code::not_found, "no such task");
  return fail(Code::conflict,
              "the task has already ended with status " + std::string(to_string(ended->status)));
}

Result<std::vector<TaskId>> CancelTasks::run(Transaction& transaction) {
  std::erase_if(ids, [&](const TaskId& id) {
    const TaskPtr task = transaction.scheduler.find_task(id);
    return !task || !filter.admits(*task) || !transaction.scheduler.cancel(transaction.now, id);
  });
  return std::move(ids);
}

Result<scheduler::WaitStatus> ExplainTask::run(Transaction& transaction) const {
  return transaction.scheduler.wait_status(transaction.now, id);
}

std::unexpected<Error> no_such_module() {
  return fail_field("/module_id", "there is no such module");
}

std::unexpected<Error> no_such_input_blob() {
  return fail_field("/input_blob", "there is no such blob");
}

}  // namespace vcp::server
