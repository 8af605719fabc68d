// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "audience.hpp"
#include "event_filter.hpp"
#include "records/records.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// The most recent events, numbered from 1 without gaps, even across restarts. The writer stores
/// each cycle's events in its batch. Readers see only durable events and are woken for new ones.
class EventLog {
 public:
  /// Keeps the newest `keep` events, at least one.
  explicit EventLog(std::size_t keep);

  // --- For readers. Thread-safe.

  struct Page {
    std::vector<std::pair<std::uint64_t, Event>> events;  ///< with their numbers
    std::uint64_t reached = 0;                            ///< pass as `after` to continue
    std::uint64_t first = 0;  ///< first number covered; skips events that were discarded
  };

  /// Returns up to `max` matching durable events after number `after`. Each call scans a limited
  /// number of events, so more may follow as long as `reached` is less than `newest()`.
  [[nodiscard]] Page read(std::uint64_t after, const EventFilter& filter, std::size_t max) const;

  /// Returns the number of the last durable event, or 0 if there is none.
  [[nodiscard]] std::uint64_t newest() const;

  /// Sets the signal `more` whenever there are new events that the filter may admit. It may be
  /// destroyed after the log.
  class Subscription {
   public:
    Subscription(const EventLog& log, const EventFilter& filter, std::shared_ptr<Signal> more);
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    ~Subscription();

    /// Returns the position after passing the durable events that cannot concern this reader.
    /// Positions must never go back, here or in `read`.
    [[nodiscard]] std::uint64_t skip(std::uint64_t position);

    /// Works like EventLog::read, but looks only at the events that may concern this reader.
    [[nodiscard]] Page read(std::uint64_t after, const EventFilter& filter, std::size_t max);

    /// Counts a reader that was dropped.
    void count_dropped() { audience_->count_dropped(); }

   private:
    const EventLog& log_;
    std::shared_ptr<Audience> audience_;
    Audience::Reader reader_;
  };

  /// The number of current readers, and the number of readers dropped so far.
  [[nodiscard]] std::size_t subscriptions() const { return audience_->size(); }
  [[nodiscard]] std::uint64_t dropped_readers() const { return audience_->dropped(); }

  // --- Only for the writer.

  /// Loads the stored events, all of which are durable.
  [[nodiscard]] Result<> load(const store::Backend& backend);

  /// Adds `by` to the numbers of all stored events. Call it before `load`.
  [[nodiscard]] static Result<> renumber(const store::Backend& backend, store::Batch& batch,
                                         std::uint64_t by);

  /// Numbers the events, adds them to the batch, and removes old events from the store. Returns
  /// the number of the last event. For `specs`, see Audience::address.
  std::uint64_t append(store::Batch& batch, Events events,
                       std::span<const model::TaskSpec* const> specs = {});

  /// Makes events up to this number visible to readers. Thread-safe.
  void show(std::uint64_t newest);

 private:
  /// Looks at every event if `reader` is null.
  [[nodiscard]] Page read_for(Audience::Reader* reader, std::uint64_t after,
                              const EventFilter& filter, std::size_t max) const;
  void add(Events events) VCP_REQUIRES(mutex_);

  const std::size_t keep_;
  const std::shared_ptr<Audience> audience_ = std::make_shared<Audience>();  // locked after mutex_

  mutable SharedMutex mutex_;
  std::deque<Event> events_ VCP_GUARDED_BY(mutex_);
  std::uint64_t first_ VCP_GUARDED_BY(mutex_) = 1;  ///< the number of the first event
  std::uint64_t shown_ VCP_GUARDED_BY(mutex_) = 0;
  /// Stored records, by the number of their first event.
  std::deque<std::uint64_t> records_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
