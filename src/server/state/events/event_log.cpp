// SPDX-License-Identifier: Apache-2.0
#include "event_log.hpp"

#include <algorithm>
#include <iterator>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// The maximum number of events that one read scans for matches.
constexpr std::size_t kMaxEventsSeen = 10'000;

std::string key_of(std::uint64_t number) {
  std::string key;
  append_u64(key, number);
  return key;
}

}  // namespace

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

EventLog::EventLog(std::size_t keep) : keep_(std::max<std::size_t>(keep, 1)) {}

// --- Readers

EventLog::Page EventLog::read(std::uint64_t after, const EventFilter& filter,
                              std::size_t max) const {
  const SharedLock lock(mutex_);
  const std::uint64_t first = std::max(after + 1, first_);
  Page page{.events = {}, .reached = first - 1, .first = first};
  std::size_t examined = 0;
  for (std::uint64_t number = first; number <= shown_; ++number) {
    if (++examined > kMaxEventsSeen || page.events.size() == max) break;
    const Event& event = events_[number - first_];
    if (filter.admits(event)) page.events.emplace_back(number, event);
    page.reached = number;
  }
  return page;
}

std::uint64_t EventLog::newest() const {
  const SharedLock lock(mutex_);
  return shown_;
}

EventLog::Subscription::Subscription(const EventLog& log, std::shared_ptr<Signal> more)
    : readers_(log.readers_), more_(std::move(more)) {
  const MutexLock lock(readers_->mutex);
  readers_->signals.insert(more_);
}

EventLog::Subscription::~Subscription() {
  const MutexLock lock(readers_->mutex);
  readers_->signals.erase(more_);
}

void EventLog::Subscription::count_dropped() { ++readers_->dropped; }

std::size_t EventLog::subscriptions() const {
  const MutexLock lock(readers_->mutex);
  return readers_->signals.size();
}

std::uint64_t EventLog::dropped_readers() const { return readers_->dropped; }

// --- The writer

Result<> EventLog::load(const store::Backend& backend) {
  Result<> damage;
  const auto visit = [&](std::string_view key, std::string_view bytes) {
    auto events = decode_events(bytes);
    const MutexLock lock(mutex_);
    const bool follows = key.size() == sizeof first_ &&
                         (events_.empty() || read_u64(key) == first_ + events_.size());
    if (!events || events->empty() || !follows) {
      damage = fail(Code::corrupt, "a stored list of events is damaged");
      return false;
    }
    if (events_.empty()) first_ = read_u64(key);
    records_.push_back(read_u64(key));
    add(std::move(*events));
    return true;
  };
  VCP_TRY(backend.scan(Table::events, "", "", store::Order::ascending, visit));
  const MutexLock lock(mutex_);
  shown_ = first_ + events_.size() - 1;
  return damage;
}

Result<> EventLog::renumber(const store::Backend& backend, store::Batch& batch, std::uint64_t by) {
  const auto visit = [&](std::string_view key, std::string_view events) {
    batch.erase(Table::events, key);
    if (key.size() == sizeof by) batch.put(Table::events, key_of(read_u64(key) + by), events);
    return true;
  };
  return backend.scan(Table::events, "", "", store::Order::ascending, visit);
}

std::uint64_t EventLog::append(store::Batch& batch, Events events) {
  const std::string record = encode(events);
  const MutexLock lock(mutex_);
  const std::uint64_t number = first_ + events_.size();
  batch.put(Table::events, key_of(number), record);
  records_.push_back(number);
  add(std::move(events));
  // Always keep the newest record, because numbering continues from it after a restart.
  while (records_.size() > 1 && records_[1] <= first_) {
    batch.erase(Table::events, key_of(records_.front()));
    records_.pop_front();
  }
  return first_ + events_.size() - 1;
}

void EventLog::show(std::uint64_t newest) {
  {
    const MutexLock lock(mutex_);
    if (newest <= shown_) return;
    shown_ = newest;
  }
  const MutexLock lock(readers_->mutex);
  for (const auto& more : readers_->signals) more->set();
}

/// Appends the events, and discards the oldest ones if there are more than `keep_`.
void EventLog::add(Events events) {
  std::ranges::move(events, std::back_inserter(events_));
  for (; events_.size() > keep_; ++first_) events_.pop_front();
}

}  // namespace vcp::server
