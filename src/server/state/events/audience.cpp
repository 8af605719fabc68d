// SPDX-License-Identifier: Apache-2.0
#include "audience.hpp"

#include <algorithm>
#include <boost/container_hash/hash.hpp>
#include <string_view>
#include <variant>

namespace vcp::server {
namespace {

/// A reader that is further behind looks at every event instead.
constexpr std::size_t kMaxNotedEvents = 1'000;

enum class Subject : std::uint8_t { task, set, tag, owner, any_task, round, node, probation };

Audience::Topic topic(Subject subject, std::string_view name = {}, std::string_view value = {}) {
  Audience::Topic hash = std::to_underlying(subject);
  boost::hash_combine(hash, name);
  boost::hash_combine(hash, value);
  return hash;
}

std::vector<Audience::Topic> topics_of(const Event& event, const model::TaskSpec* spec) {
  if (const auto* round = std::get_if<Event::OfRound>(&event.subject)) {
    return {topic(Subject::round), topic(Subject::round, round->owner)};
  }
  const auto* task = std::get_if<Event::OfTask>(&event.subject);
  if (task == nullptr) {
    const bool is_probation = std::holds_alternative<Event::OfProbation>(event.subject);
    return {topic(is_probation ? Subject::probation : Subject::node)};
  }
  std::vector topics{topic(Subject::any_task), topic(Subject::task, task->task.view()),
                     topic(Subject::owner, task->owner)};
  if (spec == nullptr) return topics;
  if (spec->set) topics.push_back(topic(Subject::set, spec->set->set.view()));
  for (const auto& [key, value] : *spec->tags) topics.push_back(topic(Subject::tag, key, value));
  return topics;
}

}  // namespace

std::vector<Audience::Topic> Audience::topics_for(const EventFilter& filter) const {
  std::vector<Topic> topics;
  if (filter.nodes) topics.push_back(topic(Subject::node));
  if (filter.probations) topics.push_back(topic(Subject::probation));
  if (filter.rounds) topics.push_back(topic(Subject::round, filter.owner.value_or("")));
  if (!filter.tasks) return topics;
  for (const TaskId& id : filter.task_ids) topics.push_back(topic(Subject::task, id.view()));
  if (!filter.task_ids.empty()) return topics;

  // Any one condition will do. The one with the fewest readers is likely to match the fewest tasks.
  std::vector<Topic> conditions;
  if (filter.set) conditions.push_back(topic(Subject::set, filter.set->view()));
  for (const auto& [key, value] : filter.tags)
    conditions.push_back(topic(Subject::tag, key, value));
  if (filter.owner) conditions.push_back(topic(Subject::owner, *filter.owner));
  if (conditions.empty()) conditions.push_back(topic(Subject::any_task));
  const auto count_readers = [this](Topic each) VCP_REQUIRES(mutex_) {
    const auto readers = by_topic_.find(each);
    return readers == by_topic_.end() ? 0 : readers->second.size();
  };
  topics.push_back(std::ranges::min(conditions, {}, count_readers));
  return topics;
}

void Audience::add(Reader& reader, const EventFilter& filter, std::uint64_t newest) {
  const MutexLock lock(mutex_);
  reader.topics = topics_for(filter);
  reader.known_after = newest;
  for (const Topic each : reader.topics) by_topic_[each].insert(&reader);
  if (newest > woken_) to_wake_.emplace_back(newest, reader.more);
  ++size_;
}

void Audience::remove(Reader& reader) {
  const MutexLock lock(mutex_);
  for (const Topic each : reader.topics) {
    std::unordered_set<Reader*>& readers = by_topic_[each];
    readers.erase(&reader);
    if (readers.empty()) by_topic_.erase(each);
  }
  --size_;
}

std::uint64_t Audience::next_after(Reader& reader, std::uint64_t number) {
  const MutexLock lock(mutex_);
  if (number < reader.known_after) return number + 1;
  while (!reader.events.empty() && reader.events.front() <= number) reader.events.pop_front();
  return reader.events.empty() ? UINT64_MAX : reader.events.front();
}

void Audience::address(std::uint64_t first, std::span<const Event> events,
                       std::span<const model::TaskSpec* const> specs) {
  const MutexLock lock(mutex_);
  if (by_topic_.empty()) return;
  for (std::size_t i = 0; i < events.size(); ++i) {
    for (const Topic each : topics_of(events[i], i < specs.size() ? specs[i] : nullptr)) {
      const auto readers = by_topic_.find(each);
      if (readers == by_topic_.end()) continue;
      for (Reader* const reader : readers->second)
        note(*reader, first + i, first + events.size() - 1);
    }
  }
}

/// `last` is the last event of the commit that has `number`.
void Audience::note(Reader& reader, std::uint64_t number, std::uint64_t last) {
  if (std::exchange(reader.wakes_at, last) != last) to_wake_.emplace_back(last, reader.more);
  if (number <= reader.known_after) return;
  reader.events.push_back(number);
  if (reader.events.size() <= kMaxNotedEvents) return;
  reader.events.clear();
  reader.known_after = last;
}

void Audience::wake(std::uint64_t newest) {
  const MutexLock lock(mutex_);
  woken_ = std::max(woken_, newest);
  for (; !to_wake_.empty() && to_wake_.front().first <= newest; to_wake_.pop_front()) {
    to_wake_.front().second->set();
  }
}

std::size_t Audience::size() const {
  const MutexLock lock(mutex_);
  return size_;
}

}  // namespace vcp::server
