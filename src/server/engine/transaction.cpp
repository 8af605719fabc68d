// SPDX-License-Identifier: Apache-2.0
#include "transaction.hpp"

#include <algorithm>
#include <unordered_set>

#include "records/keys.hpp"
#include "retention/deletion.hpp"
#include "state/recovery.hpp"
#include "state/tasks/reuse.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::TaskPtr;
using store::Table;

Result<> Transaction::check_token(const std::optional<TokenId>& id) {
  if (!id || id == last_token_) return {};
  Result<> valid = views.tokens.check(*id, now);
  if (valid) last_token_ = id;
  return valid;
}

bool Transaction::has_module(const std::string& owner, const Digest& digest) {
  const bool is_cached = last_module_ && last_module_->digest == digest &&
                         (last_module_->owner == owner || last_module_->is_published());
  if (!is_cached) last_module_ = views.modules.find_usable(owner, digest);
  return last_module_ != nullptr;
}

void Transaction::put_token(Token token) {
  last_token_.reset();
  batch.put(Table::tokens, std::string(token.id.view()), encode(token));
  services_.views.tokens.put(std::move(token));
}

void Transaction::erase_token(const TokenId& id) {
  last_token_.reset();
  const auto token = views.tokens.find(id);
  batch.erase(Table::tokens, std::string(id.view()));
  services_.views.tokens.erase(id);
  if (token && !token->node.empty()) services_.live_logs.wake(NodeId{token->node});
}

void Transaction::put_invitation(Invitation invitation) {
  batch.put(Table::meta, invitation_key(invitation.id), encode(invitation));
  services_.views.invitations.put(std::move(invitation));
}

void Transaction::erase_invitation(const InvitationId& id) {
  batch.erase(Table::meta, invitation_key(id));
  services_.views.invitations.erase(id);
}

Result<> Transaction::remove_node(const NodeId& id) {
  VCP_TRY(scheduler.remove_node(now, id));
  if (const auto token = views.tokens.find_for_node(id)) erase_token(token->id);
  return {};
}

void Transaction::put_module(Module module) {
  refer(module.owner, module.digest, module.size);
  change_module(std::move(module));
}

void Transaction::change_module(Module module) {
  batch.put(Table::modules, owned_key(module.owner, module.digest.view()), encode(module));
  services_.views.modules.put(in_memory(std::move(module)));
}

void Transaction::erase_module(const Module& module) {
  batch.erase(Table::modules, owned_key(module.owner, module.digest.view()));
  services_.views.modules.erase(module.owner, module.digest);
  release(module.owner, module.digest);
  last_module_.reset();
}

void Transaction::put_blob(Blob blob) {
  batch.put(Table::blobs, owned_key(blob.owner, blob.digest.view()), encode(blob));
  refer(blob.owner, blob.digest, blob.size);
  renew_blob(blob);
  services_.views.blobs.put(std::move(blob));
}

void Transaction::renew_blob(const Blob& blob) {
  const Holding before = views.usage.holding(blob.owner, blob.digest);
  Holding after = before;
  after.used_at = std::max(before.used_at, now);
  after.uploaded = true;
  services_.views.usage.put(batch, commit, blob.owner, blob.digest, before, after);
}

void Transaction::erase_blob(const Blob& blob) {
  batch.erase(Table::blobs, owned_key(blob.owner, blob.digest.view()));
  services_.views.blobs.erase(blob.owner, blob.digest);
  release(blob.owner, blob.digest);
}

void Transaction::put_circuit(Circuit circuit) {
  using File = std::optional<StoredFile>;
  const auto exchange = [&](const File& before, const File& after) {
    if (before == after) return;
    if (after) refer(circuit.owner, after->digest, after->size);
    if (before) release(circuit.owner, before->digest);
  };
  const auto known = views.circuits.find(circuit.owner, circuit.digest);
  if (!known) refer(circuit.owner, circuit.digest, circuit.size);
  exchange(known ? known->proving_key : std::nullopt, circuit.proving_key);
  exchange(known ? known->witness_generator : std::nullopt, circuit.witness_generator);
  batch.put(Table::circuits, owned_key(circuit.owner, circuit.digest.view()), encode(circuit));
  services_.views.circuits.put(std::move(circuit));
}

void Transaction::refer(const std::string& owner, const Digest& digest, std::uint64_t size) {
  services_.contents.refer(batch, commit, digest, size);
  const Holding before = views.usage.holding(owner, digest);
  const Holding after{
      .size = size, .references = before.references + 1, .used_at = std::max(before.used_at, now)};
  services_.views.usage.put(batch, commit, owner, digest, before, after);
}

void Transaction::release(const std::string& owner, const Digest& digest, Time used_at) {
  if (services_.contents.release(batch, commit, digest).last) unreferenced.push_back(digest);
  const Holding before = views.usage.holding(owner, digest);
  if (before.references == 0) return;
  Holding after = before;
  --after.references;
  after.used_at = std::max(before.used_at, used_at);
  services_.views.usage.put(batch, commit, owner, digest, before, after);
}

void Transaction::forget_tasks(std::span<const TaskId> ids) {
  services_.views.tasks.forget(ids, commit);
  forgotten += ids.size();
}

namespace {

/// Checks the predecessors that have left the scheduler. Each must exist, and must have completed
/// if its failure would cancel the new task.
Result<> check_ended(const TaskStore& tasks, const scheduler::Scheduler& scheduler,
                     const model::TaskSpec& spec) {
  const model::After& after = *spec.after;
  std::unordered_set<TaskId> checked;  // Reading a record again can cost megabytes.
  for (std::size_t i = 0; i < after.work.size(); ++i) {
    const TaskId id{after.work[i].bytes};
    if (scheduler.find_set({id.bytes}) || scheduler.find_task(id) || !checked.insert(id).second)
      continue;
    VCP_TRY_ASSIGN(const TaskPtr task, tasks.find(id));
    const std::string pointer = "/after/" + std::to_string(i);
    if (!task || task->spec->owner != spec.owner || !tasks.is_kept(id).value_or(false)) {
      return fail_field(pointer, "there is no such task or set");
    }
    if (after.on_failure == model::AfterFailure::cancel &&
        task->status != model::TaskStatus::completed) {
      return fail_field(pointer, "has ended without completing");
    }
  }
  return {};
}

}  // namespace

Result<TaskPtr> Transaction::submit(model::TaskSpec&& spec,
                                    std::optional<model::TaskStatus> again) {
  VCP_TRY(check_ended(views.tasks, scheduler, spec));
  auto task = submit_or_reuse(std::move(spec), again);
  VCP_TRY(task);
  record_new(**task);
  return task;
}

void Transaction::record_new(const model::Task& task) {
  const model::TaskSpec& spec = *task.spec;
  if (spec.set) batch.put(Table::set_tasks, place_key(*spec.set), task.id.view());
  if (spec.set && spec.set->segment && spec.lineage->previous) {
    note_replaced(batch, spec.set->set, spec.lineage->previous->task);
  }
  for (const model::Payload* payload : spec.payloads()) {
    refer(spec.owner, *payload->content, payload->size);
  }
}

/// An equal task, and pins that keep its content in case the task is being deleted.
struct Transaction::ReusableResult {
  EqualTask equal;
  std::vector<Contents::Pin> pins = {};
};

Result<std::optional<Transaction::ReusableResult>> Transaction::find_reusable(
    const model::TaskSpec& spec) {
  VCP_TRY_ASSIGN(auto equal, server::find_equal(views.store, views.tasks, scheduler, spec));
  if (!equal) return std::nullopt;
  ReusableResult known{.equal = std::move(*equal)};
  for (const model::Payload* payload : payloads_of(*known.equal.task)) {
    auto pin = services_.contents.pin(*payload->content);
    if (!pin) return std::nullopt;
    known.pins.push_back(std::move(*pin));
  }
  return std::optional(std::move(known));
}

Result<TaskPtr> Transaction::submit_or_reuse(model::TaskSpec&& spec,
                                             std::optional<model::TaskStatus> again) {
  if (!spec.reuse || !spec.after.is_default()) return scheduler.submit(now, std::move(spec), again);
  VCP_TRY_ASSIGN(const auto known, find_reusable(spec));
  if (!known) return scheduler.submit(now, std::move(spec), again);
  const auto& [equal, reused] = known->equal;
  auto task = scheduler.submit_reused(now, std::move(spec), *equal, reused, again);
  if (task) refer_to_results(**task);
  return task;
}

void Transaction::complete_by_reuse(const model::Task& task) {
  const auto known = find_reusable(*task.spec);
  if (!known || !*known) return;  // the task runs normally
  const auto& [equal, reused] = (*known)->equal;
  if (const TaskPtr ended = scheduler.complete_reused(now, task.id, *equal, reused))
    refer_to_results(*ended);
}

void Transaction::refer_to_results(const model::Task& task) {
  for (const model::Payload* payload : payloads_of(task)) {
    refer(task.spec->owner, *payload->content, payload->size);
  }
}

}  // namespace vcp::server
