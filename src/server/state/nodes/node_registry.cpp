// SPDX-License-Identifier: Apache-2.0
#include "node_registry.hpp"

namespace vcp::server {

using model::NodePtr;

NodePtr NodeRegistry::find(const NodeId& id) const {
  const SharedLock lock(mutex_);
  const auto found = index_.find(id);
  return found == index_.end() ? nullptr : nodes_[found->second];
}

std::string NodeRegistry::engine_of(const NodeId& id) const {
  const NodePtr node = find(id);
  return node ? node->registration.engine : std::string();
}

std::string NodeRegistry::release_of(const NodeId& id) const {
  const SharedLock lock(mutex_);
  const auto found = releases_.find(id);
  return found == releases_.end() ? std::string() : found->second;
}

void NodeRegistry::note_release(const NodeId& id, std::string_view release) const {
  if (release_of(id) == release) return;
  const MutexLock lock(mutex_);
  if (index_.contains(id)) releases_[id] = release;
}

std::vector<NodePtr> NodeRegistry::all() const {
  const CopyTimer timer;
  std::vector<NodePtr> copy;
  {
    const SharedLock lock(mutex_);
    copy = nodes_;
  }
  observe_(timer.finish("nodes", copy));
  return copy;
}

std::vector<NodePtr> NodeRegistry::list(
    const std::string& after, std::size_t count,
    const std::function<bool(const model::Node&)>& admits) const {
  const CopyTimer timer;
  std::vector<NodePtr> copy;
  {
    const SharedLock lock(mutex_);
    auto id = sorted_ids_.upper_bound(after);
    for (; id != sorted_ids_.end() && copy.size() < count; ++id) {
      const NodePtr& node = nodes_[index_.at(NodeId{*id})];
      if (admits(*node)) copy.push_back(node);
    }
  }
  observe_(timer.finish("nodes", copy));
  return copy;
}

void NodeRegistry::apply(std::span<const scheduler::Change<NodePtr>> changes,
                         std::span<const NodeId> removed) {
  if (changes.empty() && removed.empty()) return;
  const MutexLock lock(mutex_);
  // A node that was removed and registered again in one batch appears in both lists.
  for (const NodeId& id : removed) {
    const auto found = index_.find(id);
    if (found == index_.end()) continue;
    const std::size_t hole = found->second;
    index_.erase(found);
    sorted_ids_.erase(id.value);
    releases_.erase(id);
    if (hole + 1 != nodes_.size()) {
      nodes_[hole] = std::move(nodes_.back());
      index_[nodes_[hole]->id()] = hole;
    }
    nodes_.pop_back();
  }
  for (const auto& change : changes) {
    const auto [at, fresh] = index_.try_emplace(change.record->id(), nodes_.size());
    if (fresh) {
      nodes_.push_back(change.record);
      sorted_ids_.insert(change.record->id().value);
    } else {
      nodes_[at->second] = change.record;
    }
  }
}

void NodeRegistry::assign(std::vector<NodePtr> nodes) {
  std::unordered_map<NodeId, std::size_t> index;
  std::set<std::string> sorted_ids;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    index.emplace(nodes[i]->id(), i);
    sorted_ids.insert(nodes[i]->id().value);
  }
  const MutexLock lock(mutex_);
  nodes_.swap(nodes);
  index_.swap(index);
  sorted_ids_.swap(sorted_ids);
}

}  // namespace vcp::server
