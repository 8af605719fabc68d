// SPDX-License-Identifier: Apache-2.0
#include "vcp/coordinator/writer.hpp"

#include <algorithm>
#include <unordered_set>

#include "reuse.hpp"
#include "stored.hpp"

namespace vcp::coordinator {

using mesh::TaskPtr;
using store::Table;

Result<> Writer::check_token(const TokenId& id) {
  if (id == last_token_) return {};
  Result<> serves = views.tokens.check(id, now);
  if (serves) last_token_ = id;
  return serves;
}

bool Writer::has_module(const std::string& owner, const Digest& digest) {
  if (!last_module_ || last_module_->digest != digest || last_module_->owner != owner) {
    last_module_ = views.modules.find(owner, digest);
  }
  return last_module_ != nullptr;
}

void Writer::put_token(Token token) {
  last_token_.reset();
  batch.put(Table::tokens, std::string(token.id.view()), encode(token));
  parts_.views.tokens.put(std::move(token));
}

void Writer::erase_token(const TokenId& id) {
  last_token_.reset();
  const auto token = views.tokens.find(id);
  batch.erase(Table::tokens, std::string(id.view()));
  parts_.views.tokens.erase(id);
  if (token && !token->node.empty()) parts_.live_logs.wake(NodeId{token->node});
}

Result<> Writer::remove_node(const NodeId& id) {
  if (const Result<> removed = core.remove_node(now, id); !removed) return removed;
  if (const auto token = views.tokens.find_for_node(id)) erase_token(token->id);
  return {};
}

void Writer::put_module(Module module) {
  refer(module.owner, module.digest, module.size);
  change_module(std::move(module));
}

void Writer::change_module(Module module) {
  batch.put(Table::modules, owned_key(module.owner, module.digest.view()), encode(module));
  parts_.views.modules.put(in_memory(std::move(module)));
}

void Writer::erase_module(const Module& module) {
  batch.erase(Table::modules, owned_key(module.owner, module.digest.view()));
  parts_.views.modules.erase(module.owner, module.digest);
  release(module.owner, module.digest);
  last_module_.reset();
}

void Writer::put_blob(Blob blob) {
  batch.put(Table::blobs, owned_key(blob.owner, blob.digest.view()), encode(blob));
  refer(blob.owner, blob.digest, blob.size);
  renew_blob(blob);
  parts_.views.blobs.put(std::move(blob));
}

void Writer::renew_blob(const Blob& blob) {
  const Holding before = views.usage.holding(blob.owner, blob.digest);
  Holding after = before;
  after.used_at = std::max(before.used_at, now);
  after.uploaded = true;
  parts_.views.usage.put(batch, commit, blob.owner, blob.digest, before, after);
}

void Writer::erase_blob(const Blob& blob) {
  batch.erase(Table::blobs, owned_key(blob.owner, blob.digest.view()));
  parts_.views.blobs.erase(blob.owner, blob.digest);
  release(blob.owner, blob.digest);
}

void Writer::put_circuit(Circuit circuit) {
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
  parts_.views.circuits.put(std::move(circuit));
}

void Writer::refer(const std::string& owner, const Digest& digest, std::uint64_t size) {
  parts_.contents.refer(batch, commit, digest, size);
  const Holding before = views.usage.holding(owner, digest);
  const Holding after{
      .size = size, .references = before.references + 1, .used_at = std::max(before.used_at, now)};
  parts_.views.usage.put(batch, commit, owner, digest, before, after);
}

void Writer::release(const std::string& owner, const Digest& digest, Time used_at) {
  if (parts_.contents.release(batch, commit, digest).last) unreferenced.push_back(digest);
  const Holding before = views.usage.holding(owner, digest);
  if (before.references == 0) return;
  Holding after = before;
  --after.references;
  after.used_at = std::max(before.used_at, used_at);
  parts_.views.usage.put(batch, commit, owner, digest, before, after);
}

void Writer::forget_tasks(std::span<const TaskId> ids) {
  parts_.views.tasks.forget(ids, commit);
  forgotten += ids.size();
}

namespace {

/// Checks the predecessors that have left the core. Each must exist, and must have completed if its
/// failure would cancel the new task.
Result<> check_ended(const TaskStore& tasks, const mesh::Core& core, const mesh::TaskSpec& spec) {
  const mesh::After& after = *spec.after;
  std::unordered_set<TaskId> checked;  // Reading a record again can cost megabytes.
  for (std::size_t i = 0; i < after.work.size(); ++i) {
    const TaskId id{after.work[i].bytes};
    if (core.find_set({id.bytes}) || core.find_task(id) || !checked.insert(id).second) continue;
    const Result<TaskPtr> task = tasks.find(id);
    if (!task) return std::unexpected(task.error());
    const std::string pointer = "/after/" + std::to_string(i);
    if (!*task || (*task)->spec->owner != spec.owner || !tasks.is_kept(id).value_or(false)) {
      return fail_field(pointer, "there is no such task or set");
    }
    if (after.on_failure == mesh::AfterFailure::cancel &&
        (*task)->status != mesh::TaskStatus::completed) {
      return fail_field(pointer, "has ended without completing");
    }
  }
  return {};
}

}  // namespace

Result<TaskPtr> Writer::submit(mesh::TaskSpec&& spec, std::optional<mesh::TaskStatus> again) {
  if (const Result<> good = check_ended(views.tasks, core, spec); !good) {
    return std::unexpected(good.error());
  }
  auto task = submit_or_reuse(std::move(spec), again);
  if (!task) return task;
  record_new(**task);
  return task;
}

void Writer::record_new(const mesh::Task& task) {
  const mesh::TaskSpec& spec = *task.spec;
  if (spec.set) batch.put(Table::set_tasks, place_key(*spec.set), task.id.view());
  for (const mesh::Payload* payload : spec.payloads()) {
    refer(spec.owner, *payload->content, payload->size);
  }
}

/// An equal task, and pins that keep its content in case the task is being deleted.
struct Writer::KnownAnswer {
  Equal equal;
  std::vector<Contents::Pin> pins = {};
};

Result<std::optional<Writer::KnownAnswer>> Writer::find_answer(const mesh::TaskSpec& spec) {
  auto equal = coordinator::find_equal(views.store, views.tasks, core, spec);
  if (!equal) return std::unexpected(equal.error());
  if (!*equal) return std::nullopt;
  KnownAnswer known{.equal = std::move(**equal)};
  for (const mesh::Payload* payload : payloads_of(*known.equal.task)) {
    auto pin = parts_.contents.pin(*payload->content);
    if (!pin) return std::nullopt;
    known.pins.push_back(std::move(*pin));
  }
  return std::optional(std::move(known));
}

Result<TaskPtr> Writer::submit_or_reuse(mesh::TaskSpec&& spec,
                                        std::optional<mesh::TaskStatus> again) {
  if (!spec.reuse || !spec.after.is_usual()) return core.submit(now, std::move(spec), again);
  const auto known = find_answer(spec);
  if (!known) return std::unexpected(known.error());
  if (!*known) return core.submit(now, std::move(spec), again);
  const auto& [equal, reused] = (*known)->equal;
  auto task = core.submit_answered(now, std::move(spec), *equal, reused, again);
  if (task) refer_to_answers(**task);
  return task;
}

void Writer::answer(const mesh::Task& task) {
  const auto known = find_answer(*task.spec);
  if (!known || !*known) return;  // the task runs normally
  const auto& [equal, reused] = (*known)->equal;
  if (const TaskPtr ended = core.answer(now, task.id, *equal, reused)) refer_to_answers(*ended);
}

void Writer::refer_to_answers(const mesh::Task& task) {
  for (const mesh::Payload* payload : payloads_of(task)) {
    refer(task.spec->owner, *payload->content, payload->size);
  }
}

Result<TaskPtr> Writer::report(const mesh::Report& report) {
  if (const TaskPtr active = core.find_task(report.task)) {
    // A training succeeds through its update (FlJobs::accept). A report can only confirm that.
    if (active->spec->training && report.outcome == mesh::Outcome::ok) {
      const auto live = std::ranges::find(active->leases, report.epoch, &mesh::Lease::epoch);
      if (live != active->leases.end()) {
        return fail(Code::conflict,
                    "a training task ends with its update, and none has been accepted");
      }
      return answer_late_report(active, report);
    }
    const std::size_t answers = active->answers.size();
    auto task = core.report(now, report);
    if (!task || (*task)->answers.size() == answers) return task;
    for (const mesh::Payload* payload : report.result.payloads()) {
      refer((*task)->spec->owner, *payload->content, payload->size);
    }
    return task;
  }
  core.note_late(now, report);
  const Result<TaskPtr> ended = views.tasks.find(report.task);
  if (!ended) return ended;
  if (!*ended) return fail(Code::not_found, "no such task");
  return answer_late_report(*ended, report);
}

Result<TaskPtr> Writer::cancel(const TaskId& id) {
  if (core.find_task(id)) return core.cancel(now, id);
  const Result<TaskPtr> ended = views.tasks.find(id);
  if (!ended) return ended;
  if (!*ended) return fail(Code::not_found, "no such task");
  return fail(Code::conflict,
              "the task has already ended with status " + std::string(to_string((*ended)->status)));
}

}  // namespace vcp::coordinator
