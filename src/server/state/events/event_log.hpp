// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "records/records.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Selects events for a reader.
struct EventFilter {
  std::optional<std::string> owner = {};  ///< applies to tasks and rounds; unset for all
  bool tasks = true;
  bool nodes = true;
  bool rounds = true;
  bool probations = false;  ///< only on request, because older clients do not know the type
  std::span<const TaskId> task_ids = {};  ///< sorted; empty for all tasks

  [[nodiscard]] bool admits(const Event& event) const;
};

/// The most recent events, numbered from 1 without gaps, even across restarts. The writer stores
/// each cycle's events in its batch. Readers see only durable events and are woken for new ones.
class EventLog {
  struct Readers;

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

  /// A subscription that sets the signal `more` whenever there are new events. May outlive the log.
  class Subscription {
   public:
    Subscription(const EventLog& log, std::shared_ptr<Signal> more);
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    ~Subscription();

    /// Counts a reader that was dropped.
    void count_dropped();

   private:
    std::shared_ptr<Readers> readers_;
    std::shared_ptr<Signal> more_;
  };

  /// The number of current readers, and the number of readers dropped so far.
  [[nodiscard]] std::size_t subscriptions() const;
  [[nodiscard]] std::uint64_t dropped_readers() const;

  // --- Only for the writer.

  /// Loads the stored events, all of which are durable.
  [[nodiscard]] Result<> load(const store::Backend& backend);

  /// Adds `by` to the numbers of all stored events. Call it before `load`.
  [[nodiscard]] static Result<> renumber(const store::Backend& backend, store::Batch& batch,
                                         std::uint64_t by);

  /// Numbers the events, adds them to the batch, and removes old events from the store. Returns
  /// the number of the last event.
  std::uint64_t append(store::Batch& batch, Events events);

  /// Makes events up to this number visible to readers. Thread-safe.
  void show(std::uint64_t newest);

 private:
  struct Readers {
    Mutex mutex;
    std::set<std::shared_ptr<Signal>> signals VCP_GUARDED_BY(mutex);
    std::atomic<std::uint64_t> dropped = 0;
  };

  void add(Events events) VCP_REQUIRES(mutex_);

  const std::size_t keep_;
  const std::shared_ptr<Readers> readers_ = std::make_shared<Readers>();

  mutable SharedMutex mutex_;
  std::deque<Event> events_ VCP_GUARDED_BY(mutex_);
  std::uint64_t first_ VCP_GUARDED_BY(mutex_) = 1;  ///< the number of the first event
  std::uint64_t shown_ VCP_GUARDED_BY(mutex_) = 0;
  /// Stored records, by the number of their first event.
  std::deque<std::uint64_t> records_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
