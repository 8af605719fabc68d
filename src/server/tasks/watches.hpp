// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <utility>
#include <vector>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "records/training/records.hpp"

namespace vcp::server {

/// The callbacks that wait for one kind of record, each with a deadline on the steady clock.
template <class Record>
class WatchList {
 public:
  using Id = decltype(Record::id);
  using Resume = std::move_only_function<void(Result<std::shared_ptr<const Record>>)>;

  struct Watch {
    Id id;
    Resume resume;
    CommandQueue::OnStop on_abandoned;
  };

  explicit WatchList(CommandQueue& queue) : queue_(queue) {}

  void add(const Id& id, Time until, const std::stop_token& abandoned, Resume resume) {
    const Key key{until, ++last_};
    watches_.emplace(
        key, Watch{id, std::move(resume), queue_.send_on_stop(abandoned, GiveUp{*this, key})});
    by_id_.emplace(id, key);
  }

  /// Removes and returns the watches on `id`.
  [[nodiscard]] std::vector<Watch> take(const Id& id) {
    std::vector<Watch> taken;
    auto at = by_id_.lower_bound({id, {Time::min(), 0}});
    for (; at != by_id_.end() && at->first == id; at = by_id_.erase(at)) {
      taken.push_back(std::move(watches_.extract(at->second).mapped()));
    }
    return taken;
  }

  /// Makes the watches on `id` due now.
  void make_due(const Id& id) {
    for (Watch& watch : take(id)) add(id, Time::min(), {}, std::move(watch.resume));
  }

  /// Removes and returns the watches whose deadline has passed.
  [[nodiscard]] std::vector<Watch> take_due(Time now) {
    std::vector<Watch> taken;
    while (!watches_.empty() && watches_.begin()->first.first <= now) {
      taken.push_back(extract(watches_.begin()->first));
    }
    return taken;
  }

  /// Returns the earliest deadline, or nothing if there are no watches.
  [[nodiscard]] std::optional<Time> next() const {
    if (watches_.empty()) return std::nullopt;
    return watches_.begin()->first.first;
  }

 private:
  using Key = std::pair<Time, std::uint64_t>;  ///< the deadline and a sequence number

  /// Makes a watch due now, unless it has ended meanwhile.
  struct GiveUp {
    WatchList& list;
    Key key;

    void run(Transaction& /*transaction*/) const {
      if (!list.watches_.contains(key)) return;
      Watch watch = list.extract(key);
      list.add(watch.id, Time::min(), {}, std::move(watch.resume));
    }
  };

  Watch extract(const Key key) {
    Watch watch = std::move(watches_.extract(key).mapped());
    by_id_.erase({watch.id, key});
    return watch;
  }

  CommandQueue& queue_;
  std::uint64_t last_ = 0;
  std::map<Key, Watch> watches_;
  std::set<std::pair<Id, Key>> by_id_;
};

/// Holds the requests that wait for a task, a set or a learning job to end.
class Watches final : public Consumer {
 public:
  Watches(const Clock& clock, CommandQueue& queue)
      : clock_(clock), queue_(queue), tasks_(queue), sets_(queue), jobs_(queue) {}

  /// Returns the record once it has ended, `wait` has passed or `abandoned` is stopped. Returns
  /// null if it does not exist. Thread-safe.
  [[nodiscard]] Async<Result<model::TaskPtr>> ended(TaskId id, Duration wait,
                                                    const std::stop_token& abandoned);
  [[nodiscard]] Async<Result<model::SetPtr>> ended(model::SetId id, Duration wait,
                                                   const std::stop_token& abandoned);

  /// Does the same for a job, which may also have paused.
  [[nodiscard]] Async<Result<std::shared_ptr<const FlJob>>> at_rest(
      FlJobId id, Duration wait, const std::stop_token& abandoned);

  /// Ends the waits for a job in this cycle. Only for commands.
  void wake(const FlJobId& id) { jobs_.make_due(id); }

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  [[nodiscard]] std::optional<Time> next_wake() const override;
  void close(CommitCycle& cycle) override;
  void on_failure(const Error& failure) override;
  void discard_waits() override;

 private:
  void time_out(CommitCycle& cycle, Time due);

  const Clock& clock_;
  CommandQueue& queue_;
  WatchList<model::Task> tasks_;
  WatchList<model::Set> sets_;
  WatchList<FlJob> jobs_;
  bool closed_ = false;
};

}  // namespace vcp::server
