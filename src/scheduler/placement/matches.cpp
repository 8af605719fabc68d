// SPDX-License-Identifier: Apache-2.0
#include "matches.hpp"

#include <algorithm>
#include <utility>

#include "counter.hpp"
#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

// Tags that coincide do no harm, because they only narrow the search.
std::string region_tag(const std::string& region) { return '@' + region; }
std::string label_tag(const std::string& name, const std::optional<std::string>& value) {
  return value ? name + '=' + *value : name;
}

std::vector<std::string> tags_of(const Node& node) {
  std::vector<std::string> tags{region_tag(node.registration.region)};
  for (const auto& [name, value] : node.registration.labels) {
    tags.push_back(label_tag(name, std::nullopt));
    tags.push_back(label_tag(name, value));
  }
  return tags;
}

}  // namespace

// --- Nodes

void Matches::add_node(Handle node) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
  std::vector<Match>& matches = by_node_[node].matches;
  for (Match& match : matches) match.is_declared = meets(nodes_[node], match.task_class->declared);
  const auto consider = [&](const std::vector<TaskClass*>& classes) {
    for (TaskClass* const each : classes) {
      if (std::ranges::count(matches, each, &Match::task_class) == 0) add_match(node, *each);
    }
  };
  consider(unanchored_);
  if (!keeps_tags_) return;
  add_tags(node);
  for (const std::string& tag : tags_of(nodes_[node])) consider(tags_.at(tag).classes);
}

void Matches::forget_registration(Handle node) {
  if (!keeps_tags_) return;
  for (const std::string& tag : tags_of(nodes_[node])) {
    tags_[tag].nodes.erase(node);
    drop_if_empty(tag);
  }
}

void Matches::remove_node(Handle node) {
  forget_registration(node);
  for (const Match& match : std::exchange(by_node_[node], {}).matches) {
    match.task_class->openings.remove_slot(match.slot);
    if (match.is_counted) adjust(match.task_class->suited_nodes, -1);
  }
}

std::span<const Match> Matches::update(Handle node) {
  NodeMatches& own = by_node_[node];
  if (std::exchange(own.version, nodes_.version(node)) != nodes_.version(node)) {
    for (Match& match : own.matches) judge(node, match);
  }
  return own.matches;
}

bool Matches::suits(Handle node, const TaskClass& task_class) const {
  const auto match = std::ranges::find(of(node), &task_class, &Match::task_class);
  return match != of(node).end() && match->suits;
}

bool Matches::add_match(Handle node, TaskClass& task_class) {
  if (!meets(nodes_[node], task_class.declared)) return false;
  by_node_[node].matches.push_back({&task_class, task_class.openings.add_slot(node)});
  return true;
}

void Matches::judge(Handle node, Match& match) {
  TaskClass& task_class = *match.task_class;
  const Amounts offered = amounts_of(nodes_[node], task_class.has_bounds);
  match.suits = match.is_declared && covers(offered, task_class.highest);
  if (match.is_declared && !match.suits) {
    if (classes_.narrow(task_class, offered)) queues_.regroup(task_class);
    match.suits = covers(offered, task_class.highest);
  }
  const bool counts = match.suits && !nodes_[node].offline;
  if (std::exchange(match.is_counted, counts) != counts) {
    adjust(task_class.suited_nodes, counts ? 1 : -1);
  }
}

// --- Classes

std::vector<Handle> Matches::index(TaskClass& task_class) {
  std::vector<Handle> found;
  const auto consider = [&](Handle node) {
    const bool is_known = !of(node).empty() && of(node).back().task_class == &task_class;
    if (is_known || !add_match(node, task_class)) return;
    judge(node, by_node_[node].matches.back());
    found.push_back(node);
  };
  task_class.anchors = rarest_tags(*task_class.declared);
  for (const std::string& anchor : task_class.anchors) {
    Tag& tag = tags_[anchor];
    tag.classes.push_back(&task_class);
    std::ranges::for_each(tag.nodes, consider);
  }
  if (!task_class.anchors.empty()) return found;
  unanchored_.push_back(&task_class);
  for (Handle node = 0; node < by_node_.size(); ++node) {
    if (nodes_.is_in_use(node)) consider(node);
  }
  return found;
}

void Matches::drop_idle_classes() {
  while (TaskClass* const idle = classes_.oldest_surplus(nodes_.counts().all_nodes())) {
    idle->openings.for_each_slot([&](Handle node) {
      std::erase_if(by_node_[node].matches,
                    [&](const Match& each) { return each.task_class == idle; });
      return true;
    });
    idle->openings = Openings(idle->strategy);
    idle->suited_nodes = 0;
    if (idle->anchors.empty()) std::erase(unanchored_, idle);
    for (const std::string& anchor : idle->anchors) {
      std::erase(tags_[anchor].classes, idle);
      drop_if_empty(anchor);
    }
    classes_.drop(*idle);
  }
}

bool Matches::is_scarce(const TaskClass& task_class) const {
  const Counts& counts = nodes_.counts();
  const std::uint64_t offline = counts.nodes[std::to_underlying(NodeStatus::offline)];
  return 2 * task_class.suited_nodes <= counts.all_nodes() - offline;
}

// --- Tags

void Matches::add_tags(Handle node) {
  for (const std::string& tag : tags_of(nodes_[node])) tags_[tag].nodes.insert(node);
}

void Matches::drop_if_empty(const std::string& tag) {
  const auto found = tags_.find(tag);
  if (found->second.nodes.empty() && found->second.classes.empty()) tags_.erase(found);
}

/// Returns tags of which each suitable node has one, or none if the constraints name none.
std::vector<std::string> Matches::rarest_tags(const Constraints& wanted) {
  if (wanted.labels.empty() && wanted.regions.empty()) return {};
  if (!std::exchange(keeps_tags_, true)) {
    for (Handle node = 0; node < by_node_.size(); ++node) {
      if (nodes_.is_in_use(node)) add_tags(node);
    }
  }
  const auto nodes_with = [this](const std::string& tag) {
    const auto found = tags_.find(tag);
    return found == tags_.end() ? 0 : found->second.nodes.size();
  };
  std::vector<std::string> rarest;
  std::size_t fewest = wanted.regions.empty() ? SIZE_MAX : 0;
  for (const std::string& region : wanted.regions) {
    fewest += nodes_with(rarest.emplace_back(region_tag(region)));
  }
  for (const auto& [name, value] : wanted.labels) {
    std::string tag = label_tag(name, value);
    if (nodes_with(tag) >= fewest) continue;
    fewest = nodes_with(tag);
    rarest = {std::move(tag)};
  }
  return rarest;
}

}  // namespace vcp::scheduler
