// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "event_filter.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"

namespace vcp::server {

/// The readers of the event log. It tells each which events may concern it, so that an event costs
/// nothing for the others. Thread-safe.
///
/// Readers and events are matched by *topics*, such as a tag or an owner. A topic is only a hash,
/// and stands for only one of a reader's conditions, so readers must still apply their filters.
class Audience {
 public:
  using Topic = std::size_t;

  /// Only the audience may touch the members, under its lock.
  struct Reader {
    std::shared_ptr<Signal> more;
    std::vector<Topic> topics = {};
    std::uint64_t known_after = 0;  ///< The later events that may concern it are all in `events`.
    std::deque<std::uint64_t> events = {};
    std::uint64_t wakes_at = 0;
  };

  /// Adds a reader. `newest` is the last event that has been addressed, and may not be durable.
  void add(Reader& reader, const EventFilter& filter, std::uint64_t newest);
  void remove(Reader& reader);

  /// Returns the first event after `number` that may concern the reader, or UINT64_MAX. A reader
  /// must not ask for a smaller number than before.
  [[nodiscard]] std::uint64_t next_after(Reader& reader, std::uint64_t number);

  /// Notes the events, which begin with number `first`, for their readers. `specs` has the spec of
  /// each task's event at the same index.
  void address(std::uint64_t first, std::span<const Event> events,
               std::span<const model::TaskSpec* const> specs);

  /// Wakes the readers of the events up to this number.
  void wake(std::uint64_t newest);

  [[nodiscard]] std::size_t size() const;

  void count_dropped() { ++dropped_; }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

 private:
  [[nodiscard]] std::vector<Topic> topics_for(const EventFilter& filter) const VCP_REQUIRES(mutex_);
  void note(Reader& reader, std::uint64_t number, std::uint64_t last) VCP_REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::unordered_map<Topic, std::unordered_set<Reader*>> by_topic_ VCP_GUARDED_BY(mutex_);
  /// The signals to set once the event with the number is durable, in ascending order.
  std::deque<std::pair<std::uint64_t, std::shared_ptr<Signal>>> to_wake_ VCP_GUARDED_BY(mutex_);
  std::uint64_t woken_ VCP_GUARDED_BY(mutex_) = 0;
  std::size_t size_ VCP_GUARDED_BY(mutex_) = 0;
  std::atomic<std::uint64_t> dropped_ = 0;
};

}  // namespace vcp::server
