// SPDX-License-Identifier: Apache-2.0
#include "reuse.hpp"

#include <algorithm>
#include <array>

#include "records/record_members.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::server {

using model::TaskSpec;
using model::VerificationMode;
using store::Table;

namespace {

bool can_be_shared(const TaskSpec& spec) {
  bool is_allowed = !spec.training && !spec.segments && spec.type != model::TaskType::zk_proof &&
                    spec.verification.mode != VerificationMode::proof;
  const auto check = [&is_allowed](const model::RunField& field, const auto& input) {
    if (field.key == model::InKey::prevents_reuse && protocol::has_content(input))
      is_allowed = false;
  };
  for_each_leaf(check, spec.run_inputs());
  return is_allowed;
}

/// Returns whether the verification `had` is at least as strong as `wanted`.
bool is_as_strong(const model::Verification& had, const model::Verification& wanted) {
  if (had.mode != wanted.mode || had.distinct_owners < wanted.distinct_owners) return false;
  switch (wanted.mode) {
    case VerificationMode::quorum:
      return had.agree >= wanted.agree && had.adaptive <= wanted.adaptive &&
             had.referee >= wanted.referee;
    case VerificationMode::recheck:
      return had.probability >= wanted.probability;
    case VerificationMode::automatic:
      return had.max_wrong <= wanted.max_wrong;
    default:
      return true;
  }
}

/// Returns the provenance of a task's result, given its stored receipt.
model::Reused to_reused(const model::Task& task, std::string_view record) {
  model::Reused reused{.task = task.id, .receipt = *task.receipt, .engine = ""};
  json::Document document;
  const auto receipt = document.parse(record.substr(sizeof(std::uint64_t)));
  if (!receipt) return reused;
  if (const auto engine = receipt->find("engine")) reused.engine = engine->as_string().value_or("");
  if (const auto seed = receipt->find("seed")) reused.seed = seed->as_uint64();
  return reused;
}

/// Returns the record that release 0.2.0 hashed for a key, which holds the inputs that are marked
/// InKey::record. Keys are stored, so these bytes must never change.
std::string frozen_record(const TaskSpec& spec, VerificationMode mode) {
  TaskSpec essence;
  essence.module = spec.module;
  essence.function = spec.function;
  essence.args = spec.args;
  essence.argv = spec.argv;
  essence.env = spec.env;
  essence.input.content = hashed(spec.input).sha256;
  essence.requirements.min_nodes = spec.requirements.min_nodes;
  essence.limits = spec.limits;
  essence.verification.mode = mode;
  essence.parameters = spec.parameters;
  essence.seed = spec.seed;  // Without a seed, any randomness is acceptable.
  if (spec.files) {
    model::TaskFiles files;
    for (const model::TaskFile& file : spec.files->list) {
      files.list.push_back({.path = file.path, .size = file.size, .sha256 = file.sha256});
    }
    essence.files = std::move(files);
  }
  return spec.keeps_files() || spec.seed ? encode_record<3>(essence) : encode_record<2>(essence);
}

/// Results in the mode `proof` are never reused, so its keys can index the coordinator's own runs.
constexpr VerificationMode kOwnRuns = VerificationMode::proof;

constexpr std::array kReusedModes{VerificationMode::none, VerificationMode::quorum,
                                  VerificationMode::recheck, VerificationMode::automatic};

std::string key_in_mode(const TaskSpec& spec, VerificationMode mode) {
  if (!can_be_shared(spec)) return {};
  std::string bytes = frozen_record(spec, mode);
  const auto append = [&bytes](const model::RunField& field, const auto& input) {
    if (field.key != model::InKey::appended || !protocol::has_content(input)) return;
    // The version is fixed, so that the key does not change with kRecordVersion.
    append_record<5>(bytes, std::pair(std::string(field.name.text()), input));
  };
  for_each_leaf(append, spec.run_inputs());
  return owned_key(spec.owner, sha256(bytes).view());
}

std::string key_of_lone_tasks(const TaskSpec& spec) {
  const std::string key = key_in_mode(spec, VerificationMode::none);
  return key.empty() ? key : key + "lone";
}

/// Returns the task that the reuse index has under `key`, or null.
Result<model::TaskPtr> task_at(const store::Backend& backend, const TaskStore& tasks,
                               const std::string& key) {
  VCP_TRY_ASSIGN(const auto known, backend.get(Table::equal, key));
  TaskId id;
  if (!known || known->size() != id.bytes.size()) return nullptr;
  std::ranges::copy(*known, id.bytes.begin());
  return tasks.find(id);
}

/// Returns the node that produced a result, or null if it was removed, even if its id was reused.
model::NodePtr author(const scheduler::Scheduler& scheduler, const model::NodeResult& node_result) {
  const model::Lease& lease = node_result.lease;
  model::NodePtr node = scheduler.find_node(lease.node);
  if (!node) return nullptr;
  // The holder is exact even if the clock has been set back.
  const bool is_same = lease.holder ? node->registered_at == lease.holder->registered_at
                                    : node->registered_at <= lease.granted_at;
  return is_same ? node : nullptr;
}

/// Returns the constraints that the submitter stated, without those derived from the task.
BoxedDefault<model::Constraints> stated_constraints(const TaskSpec& spec) {
  model::Constraints stated = *spec.requirements.constraints;
  stated.features.clear();
  return stated;
}

/// Returns whether the accepted results come from nodes on which `wanted` could have been placed.
bool ran_where_allowed(const model::Task& task, const TaskSpec& wanted, const TaskStore& tasks,
                       const scheduler::Scheduler& scheduler) {
  const BoxedDefault<model::Constraints> allowed = stated_constraints(wanted);
  if (allowed.is_default()) return true;
  // Only the constraints of the task that actually ran count, because release 0.2.0 ignored
  // constraints when reusing results.
  const model::TaskPtr original =
      task.reused ? tasks.find(task.reused->task).value_or(nullptr) : nullptr;
  const model::Task* const run = task.reused ? original.get() : &task;
  if (run != nullptr && stated_constraints(*run->spec) == allowed) return true;
  if (task.stretches) return false;  // Its record does not name every node that ran a stretch.
  return std::ranges::all_of(task.node_results, [&](const model::NodeResult& node_result) {
    if (node_result.judgement != model::Judgement::accepted) return true;
    const model::NodePtr node = author(scheduler, node_result);
    return node && node->redeclared_at <= node_result.lease.granted_at &&
           scheduler::meets(*node, allowed);
  });
}

/// Returns whether the result relies on a node that was caught returning a wrong result. A removed
/// node counts as well, because its track record is lost and dishonest nodes tend to be removed.
/// An ephemeral one leaves as a matter of course, so its token answers for it.
bool relies_on_suspect_node(const model::Task& task, const scheduler::Scheduler& scheduler) {
  const auto is_suspect = [&scheduler](const model::Voucher& voucher) {
    const model::NodePtr node = scheduler.find_node(voucher.node);
    if (node && node->registered_at <= voucher.held_at) return node->contradicted() > 0;
    return !voucher.joined_with || scheduler.had_offender(*voucher.joined_with);
  };
  if (task.stretches) {
    const std::vector<model::Voucher>& vouchers = task.stretches->verified.vouchers;
    const bool may_lack_some = vouchers.size() >= model::kMaxVouchers;
    if (may_lack_some || std::ranges::any_of(vouchers, is_suspect)) return true;
  }
  return !task.checks.is_confirmed_by_rerun() &&
         std::ranges::any_of(task.node_results, [&](const model::NodeResult& node_result) {
           if (node_result.judgement != model::Judgement::accepted) return false;
           const model::NodePtr node = author(scheduler, node_result);
           if (node) return node->contradicted() > 0;
           const auto& holder = node_result.lease.holder;
           return !holder || scheduler.had_offender(holder->joined_with);
         });
}

std::optional<std::uint64_t> seed_of(const model::Task& task) {
  return task.reused ? task.reused->seed : task.spec->randomness();
}

/// Returns whether the coordinator's run of `checked` contradicts one result of `task`.
bool refutes(const model::Task& checked, const model::Task& task,
             const model::NodeResult& node_result) {
  // With different seeds, both results may be correct. In that case only an earlier result is
  // refuted, so that the task is not rerun forever.
  const bool same_seed = seed_of(task) && seed_of(task) == seed_of(checked);
  if (!same_seed && checked.updated_at < node_result.lease.granted_at) return false;
  if (const model::CoordinatorRun* own = checked.coordinator_run(node_result.lease.rank)) {
    return !model::depends_on_engine(own->outcome, own->rules) &&
           (own->outcome != node_result.outcome || !own->result->matches(*node_result.result));
  }
  const model::NodeResult* right =
      checked.checks.is_confirmed_by_rerun() ? checked.accepted(node_result.lease.rank) : nullptr;
  return right != nullptr && !right->result->matches(*node_result.result);
}

bool refutes(const model::Task& checked, const model::Task& task) {
  return !task.checks.is_confirmed_by_rerun() &&
         std::ranges::any_of(task.node_results, [&](const model::NodeResult& node_result) {
           return node_result.judgement == model::Judgement::accepted &&
                  refutes(checked, task, node_result);
         });
}

}  // namespace

Result<bool> is_refuted(const store::Backend& backend, const TaskStore& tasks,
                        const model::Task& task) {
  if (task.checks.is_confirmed_by_rerun()) return false;
  // Release 0.2.0 indexed rechecked tasks only under their own modes.
  for (const auto mode : {kOwnRuns, VerificationMode::recheck, VerificationMode::automatic}) {
    VCP_TRY_ASSIGN(const auto checked, task_at(backend, tasks, key_in_mode(*task.spec, mode)));
    if (checked && refutes(*checked, task)) return true;
  }
  return false;
}

std::string equality_key(const TaskSpec& spec) { return key_in_mode(spec, spec.verification.mode); }

std::string own_run_key(const model::Task& task) {
  const bool ran =
      !task.reused && (task.checks.is_confirmed_by_rerun() || !task.coordinator_runs->empty());
  return ran ? key_in_mode(*task.spec, kOwnRuns) : std::string();
}

std::string lone_seeded_key(const TaskSpec& spec) {
  return spec.seed && !spec.set && !spec.reuse ? key_of_lone_tasks(spec) : std::string();
}

Result<std::vector<model::TaskPtr>> find_same_runs(const store::Backend& backend,
                                                   const TaskStore& tasks, const TaskSpec& spec) {
  std::vector<model::TaskPtr> found;
  if (!spec.randomness() || !can_be_shared(spec)) return found;
  std::vector<std::string> keys{key_of_lone_tasks(spec)};
  for (const auto mode : kReusedModes) keys.push_back(key_in_mode(spec, mode));
  for (const std::string& key : keys) {
    VCP_TRY_ASSIGN(auto task, task_at(backend, tasks, key));
    if (task && seed_of(*task) == spec.randomness()) found.push_back(std::move(task));
  }
  return found;
}

std::vector<const model::Payload*> payloads_of(const model::Task& task) {
  std::vector<const model::Payload*> all;
  for (const model::NodeResult& node_result : task.node_results) {
    for (const model::Payload* payload : node_result.result->payloads()) all.push_back(payload);
  }
  if (task.assembled && task.assembled->output.content) all.push_back(&task.assembled->output);
  return all;
}

void add_refuted(const store::Backend& backend, const TaskStore& tasks, const model::Task& checked,
                 std::vector<std::string>& keys) {
  if (!can_be_shared(*checked.spec)) return;
  for (const auto mode : kReusedModes) {
    std::string key = key_in_mode(*checked.spec, mode);
    const auto task = task_at(backend, tasks, key);
    // If there is no task, a pending deletion may have just reassigned the entry to another one.
    if (!task || !*task || refutes(checked, **task)) keys.push_back(std::move(key));
  }
}

Result<std::optional<EqualTask>> find_equal(const store::Backend& backend, const TaskStore& tasks,
                                            const scheduler::Scheduler& scheduler,
                                            const TaskSpec& spec) {
  const std::string key = equality_key(spec);
  if (key.empty()) return std::nullopt;
  VCP_TRY_ASSIGN(const auto task, task_at(backend, tasks, key));
  if (!task || !task->receipt || !is_as_strong(task->spec->verification, spec.verification) ||
      !ran_where_allowed(*task, spec, tasks, scheduler) ||
      relies_on_suspect_node(*task, scheduler)) {
    return std::nullopt;
  }
  VCP_TRY_ASSIGN(const auto refuted, is_refuted(backend, tasks, *task));
  if (refuted) return std::nullopt;
  if (task->reused) return EqualTask{.task = task, .reused = *task->reused};
  VCP_TRY_ASSIGN(const auto receipt, backend.get(Table::receipts, task->id.view()));
  if (!receipt || receipt->size() < sizeof(std::uint64_t)) return std::nullopt;
  return EqualTask{.task = task, .reused = to_reused(*task, *receipt)};
}

}  // namespace vcp::server
