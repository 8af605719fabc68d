// SPDX-License-Identifier: Apache-2.0
#include "queues.hpp"

#include <algorithm>
#include <bit>

#include "counter.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/text/append.hpp"

namespace vcp::scheduler {
namespace {

/// How many idle classes stay indexed, in case more such tasks arrive.
constexpr std::size_t kIdleClasses = 32;

/// The search for idle classes visits about this many for each new one, so that it takes linear
/// time in all, however many classes there are.
constexpr std::size_t kSweptPerNewClass = 64;

void add_text(std::string& key, std::string_view text) {
  append(key, object_bytes(text.size()), text);
}

void add_bound(std::string& key, const std::optional<double>& bound) {
  key.push_back(bound ? 1 : 0);
  if (bound) key += object_bytes(std::bit_cast<std::uint64_t>(*bound));
}

/// Returns a key that uniquely identifies the task's class.
std::string class_key(const TaskSpec& spec, Strategy strategy) {
  std::string key;
  const bool has_quorums = may_need_quorum(spec);
  append(key, object_bytes(spec.memory_mb()), object_bytes(strategy), object_bytes(has_quorums));
  if (spec.requirements.constraints.is_default()) return key;
  const Constraints& wanted = *spec.requirements.constraints;
  key.push_back(wanted.require_gpu ? 1 : 0);
  key.push_back(wanted.node_type ? static_cast<char>(*wanted.node_type) : '\xff');
  add_bound(key, wanted.min_health_score);
  add_bound(key, wanted.min_bandwidth_mbps);
  add_bound(key, wanted.max_latency_ms);
  add_bound(key, wanted.min_memory_gb);
  append(key, object_bytes(wanted.regions.size()), object_bytes(wanted.labels.size()));
  for (const std::string& region : wanted.regions) add_text(key, region);
  for (const auto& [name, value] : wanted.labels) {
    add_text(key, name);
    key.push_back(value ? 1 : 0);
    if (value) add_text(key, *value);
  }
  for (const std::string& feature : wanted.features) add_text(key, feature);
  return key;
}

bool is_idle(const TaskClass* task_class) {
  return task_class->pending == 0 && (!task_class->quorums || task_class->quorums->open == 0);
}

void use_content(Owner& owner, const TaskSpec& spec) {
  spec.for_each_content([&owner](const Digest& content) { ++owner.content_uses[content]; });
}

void release_content(Owner& owner, const TaskSpec& spec) {
  spec.for_each_content([&owner](const Digest& content) {
    const auto uses = owner.content_uses.find(content);
    VCP_CHECK(uses != owner.content_uses.end());
    if (--uses->second == 0) owner.content_uses.erase(uses);
  });
}

}  // namespace

// --- Classes

Ticket Queues::join(const TaskSpec& spec) {
  const Strategy strategy = spec.strategy.value_or(settings_.strategy);
  std::string key = class_key(spec, strategy);
  auto found = classes_.find(key);
  if (found == classes_.end()) {
    found = classes_.emplace(key, std::make_unique<TaskClass>(key, spec, strategy)).first;
  }
  ++found->second->tasks;
  Owner& owner = find_owner(spec.owner);
  use_content(owner, spec);
  return {owner, *found->second};
}

void Queues::leave(const Ticket& ticket, const TaskSpec& spec) {
  release_content(ticket.owner, spec);
  TaskClass& task_class = ticket.task_class;
  adjust(task_class.tasks, -1);
  if (task_class.tasks == 0 && !task_class.indexed) classes_.erase(task_class.key);
}

TaskClass* Queues::take_unindexed() {
  while (!unindexed_.empty()) {
    TaskClass* const next = unindexed_.back();
    unindexed_.pop_back();
    if (next->pending == 0) {
      // All of its tasks were dequeued before the class was indexed.
      if (next->tasks == 0)
        classes_.erase(next->key);
      else
        next->indexed = false;
      continue;
    }
    drop_idle_classes();
    indexed_.push_back(next);
    if (next->quorums) with_quorums_.push_back(next);
    return next;
  }
  return nullptr;
}

/// Drops idle classes from the index if there are too many, starting with the earliest indexed.
void Queues::drop_idle_classes() {
  if (++indexed_since_sweep_ < indexed_.size() / kSweptPerNewClass) return;
  indexed_since_sweep_ = 0;
  auto idle = static_cast<std::size_t>(std::ranges::count_if(indexed_, is_idle));
  if (idle <= kIdleClasses) return;
  std::erase_if(indexed_, [&](TaskClass* each) {
    if (!is_idle(each) || idle <= kIdleClasses / 2) return false;
    --idle;
    each->indexed = false;
    each->ready.clear();
    if (each->quorums) {
      *each->quorums = Quorums();
      std::erase(with_quorums_, each);
    }
    if (each->tasks == 0) classes_.erase(each->key);
    return true;
  });
}

// --- Owners

const OwnerPolicy& Settings::policy(const std::string& owner) const {
  const auto own = owners.find(owner);
  return own == owners.end() ? any_owner : own->second;
}

Owner& Queues::find_owner(const std::string& name) {
  if (last_owner_ == nullptr || last_owner_->first != name) {
    const auto [entry, fresh] = owners_.try_emplace(name);
    if (fresh) entry->second.policy = settings_.policy(name);
    last_owner_ = &*entry;
  }
  return last_owner_->second;
}

void Queues::replace_content(const Ticket& ticket, const TaskSpec& from, const TaskSpec& to) {
  use_content(ticket.owner, to);
  release_content(ticket.owner, from);
}

bool Queues::uses_content(const std::string& owner, const Digest& content) const {
  const auto found = owners_.find(owner);
  return found != owners_.end() && found->second.content_uses.contains(content);
}

bool Queues::uses_content(const Digest& content) const {
  return std::ranges::any_of(
      owners_, [&](const auto& owner) { return owner.second.content_uses.contains(content); });
}

Result<> Queues::check_quota(const std::string& name) {
  const Owner& owner = find_owner(name);
  if (owner.pending < owner.policy.max_pending) return {};
  return fail(Code::rate_limited, "owner " + name + " has " + std::to_string(owner.pending) +
                                      " pending tasks; the limit is " +
                                      std::to_string(owner.policy.max_pending));
}

void Queues::charge(Owner& owner, std::uint8_t inverse_priority, std::uint32_t tasks) {
  double& share = owner.share[inverse_priority];
  level_[inverse_priority] = std::max(level_[inverse_priority], share);
  share += tasks / owner.policy.weight;
  for (Queue* queue : owner.queues) {
    if (queue->inverse_priority != inverse_priority || !queue->listed) continue;
    unlist(*queue);
    list(*queue);
  }
}

void Queues::count(Owner& owner, TaskStatus status, int step) {
  if (status == TaskStatus::pending) return adjust(owner.pending, step);
  const bool was_full = owner.running >= owner.policy.max_running;
  adjust(owner.running, step);
  if (was_full == (owner.running >= owner.policy.max_running)) return;
  for (Queue* queue : owner.queues) {
    if (queue->listed) unlist(*queue);
    if (may_list(*queue)) list(*queue);
  }
}

// --- Queues

bool Relatives::include(const Node& node) const {
  const auto came_after = [&node](const std::pair<TokenId, Time>& answer) {
    return node.registration.joined_with == answer.first && node.registered_at >= answer.second;
  };
  return std::ranges::any_of(answers, came_after) ||
         (!hosts.empty() && std::ranges::binary_search(hosts, node.host_of_party()));
}

bool QueueKey::excludes(const Node& node) const {
  return std::ranges::binary_search(excluded, node.id()) ||
         std::ranges::binary_search(excluded_owners, node.registration.owner) ||
         (excludes_transient && node.is_transient()) ||
         (excludes_probation && node.is_on_probation()) || relatives.include(node) ||
         !time_need.is_met_by(node) || (only && std::ranges::count(*only, node.id()) == 0);
}

Queue& Queues::queue_for(const QueueKey& key) {
  const auto [entry, fresh] = queues_.try_emplace(key, key);
  if (fresh) {
    // An owner that was idle starts level with the others; unused share does not accumulate.
    const bool idle = std::ranges::none_of(key.owner->queues, [&](const Queue* other) {
      return other->inverse_priority == key.inverse_priority;
    });
    double& share = key.owner->share[key.inverse_priority];
    if (idle) share = std::max(share, level_[key.inverse_priority]);
    key.owner->queues.insert(&entry->second);
  }
  return entry->second;
}

Queue* Queues::add(const TaskId& task, const QueueKey& key) {
  Queue* const queue = &queue_for(key);
  queue->tasks.insert(task);
  ++key.task_class->pending;
  if (!key.task_class->indexed) {
    key.task_class->indexed = true;
    unindexed_.push_back(key.task_class);
  }
  if (queue->listed && queue->order.first < task) return queue;
  if (queue->listed) unlist(*queue);
  if (may_list(*queue)) list(*queue);
  return queue;
}

void Queues::remove(const TaskId& task, Queue* queue) {
  const bool was_first = queue->listed && queue->order.first == task;
  if (was_first) unlist(*queue);
  queue->tasks.erase(task);
  adjust(queue->task_class->pending, -1);
  if (queue->tasks.empty()) {
    queue->owner->queues.erase(queue);
    queues_.erase(queues_.find(*queue));
  } else if (was_first && may_list(*queue)) {
    list(*queue);
  }
}

bool Queues::may_list(const Queue& queue) const {
  return queue.continuing || queue.owner->running < queue.owner->policy.max_running;
}

void Queues::list(Queue& queue) {
  queue.order = {queue.inverse_priority, queue.owner->share[queue.inverse_priority],
                 queue.tasks.front(), &queue};
  queue.task_class->heads.insert(queue.order);
  queue.listed = true;
}

void Queues::unlist(Queue& queue) {
  queue.task_class->heads.erase(queue.order);
  queue.listed = false;
}

std::uint64_t Queues::position(const Task& task) const {
  std::uint64_t before = 0;
  for (const auto& [key, queue] : queues_) {
    if (key.inverse_priority < inverse_priority(*task.spec)) before += queue.tasks.size();
    if (key.inverse_priority == inverse_priority(*task.spec))
      before += queue.tasks.count_before(task.id);
  }
  return before;
}

}  // namespace vcp::scheduler
