// SPDX-License-Identifier: Apache-2.0
#include "event_filter.hpp"

#include <algorithm>

namespace vcp::server {

bool EventFilter::admits(const Event& event) const {
  const auto is_owned = [this](const std::string& by) { return !owner || *owner == by; };
  if (const auto* task = std::get_if<Event::OfTask>(&event.subject)) {
    return tasks && is_owned(task->owner) &&
           (task_ids.empty() || std::ranges::binary_search(task_ids, task->task));
  }
  if (const auto* round = std::get_if<Event::OfRound>(&event.subject)) {
    return rounds && is_owned(round->owner);
  }
  return std::holds_alternative<Event::OfProbation>(event.subject) ? probations : nodes;
}

bool EventFilter::admits_record(const model::TaskSpec& spec) const {
  const auto is_on_task = [&spec](const Tag& tag) { return has_tag(spec, tag); };
  return (!set || (spec.set && spec.set->set == *set)) && std::ranges::all_of(tags, is_on_task);
}

}  // namespace vcp::server
