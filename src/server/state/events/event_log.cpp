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

EventLog::EventLog(std::size_t keep) : keep_(std::max<std::size_t>(keep, 1)) {}

// --- Readers

EventLog::Page EventLog::read(std::uint64_t after, const EventFilter& filter,
                              std::size_t max) const {
  return read_for(nullptr, after, filter, max);
}

EventLog::Page EventLog::read_for(Audience::Reader* reader, std::uint64_t after,
                                  const EventFilter& filter, std::size_t max) const {
  const SharedLock lock(mutex_);
  const std::uint64_t first = std::max(after + 1, first_);
  Page page{.events = {}, .reached = first - 1, .first = first};
  std::size_t examined = 0;
  for (std::uint64_t number = first; number <= shown_; number = page.reached + 1) {
    if (++examined > kMaxEventsSeen || page.events.size() == max) break;
    const Event& event = events_[number - first_];
    if (filter.admits(event)) page.events.emplace_back(number, event);
    page.reached = reader ? std::min(shown_, audience_->next_after(*reader, number) - 1) : number;
  }
  return page;
}

std::uint64_t EventLog::newest() const {
  const SharedLock lock(mutex_);
  return shown_;
}

EventLog::Subscription::Subscription(const EventLog& log, const EventFilter& filter,
                                     std::shared_ptr<Signal> more)
    : log_(log), audience_(log.audience_), reader_{.more = std::move(more)} {
  const SharedLock lock(log.mutex_);
  audience_->add(reader_, filter, log.first_ + log.events_.size() - 1);
}

EventLog::Subscription::~Subscription() { audience_->remove(reader_); }

std::uint64_t EventLog::Subscription::skip(std::uint64_t position) {
  const std::uint64_t newest = log_.newest();  // first, so that all up to it have been addressed
  return std::max(position, std::min(newest, audience_->next_after(reader_, position) - 1));
}

EventLog::Page EventLog::Subscription::read(std::uint64_t after, const EventFilter& filter,
                                            std::size_t max) {
  return log_.read_for(&reader_, after, filter, max);
}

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
  audience_->wake(shown_);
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

std::uint64_t EventLog::append(store::Batch& batch, Events events,
                               std::span<const model::TaskSpec* const> specs) {
  const std::string record = encode(events);
  const MutexLock lock(mutex_);
  const std::uint64_t number = first_ + events_.size();
  batch.put(Table::events, key_of(number), record);
  records_.push_back(number);
  audience_->address(number, events, specs);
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
  audience_->wake(newest);
}

/// Appends the events, and discards the oldest ones if there are more than `keep_`.
void EventLog::add(Events events) {
  std::ranges::move(events, std::back_inserter(events_));
  for (; events_.size() > keep_; ++first_) events_.pop_front();
}

}  // namespace vcp::server
