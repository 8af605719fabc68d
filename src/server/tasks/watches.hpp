// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "engine/consumer.hpp"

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
  };

  void add(const Id& id, Time until, Resume resume) {
    const Key key{until, ++last_};
    watches_.emplace(key, Watch{.id = id, .resume = std::move(resume)});
    by_id_.emplace(id, key);
  }

  /// Removes and returns the watches on `id`.
  [[nodiscard]] std::vector<Watch> take(const Id& id) {
    std::vector<Watch> taken;
    const auto [first, last] = by_id_.equal_range(id);
    for (auto at = first; at != last; ++at) {
      taken.push_back(std::move(watches_.extract(at->second).mapped()));
    }
    by_id_.erase(first, last);
    return taken;
  }

  /// Removes and returns the watches whose deadline has passed.
  [[nodiscard]] std::vector<Watch> take_due(Time now) {
    std::vector<Watch> taken;
    while (!watches_.empty() && watches_.begin()->first.first <= now) {
      auto due = watches_.extract(watches_.begin());
      const auto [first, last] = by_id_.equal_range(due.mapped().id);
      by_id_.erase(std::ranges::find(first, last, due.key(),
                                     [](const auto& entry) { return entry.second; }));
      taken.push_back(std::move(due.mapped()));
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

  std::uint64_t last_ = 0;
  std::map<Key, Watch> watches_;
  std::unordered_multimap<Id, Key> by_id_;
};

/// Holds the requests that wait for a task or a set to end.
class Watches final : public Consumer {
 public:
  explicit Watches(const Clock& clock) : clock_(clock) {}

  /// Passes the record to `resume` once it has ended or `wait` has passed, or null if it does not
  /// exist. Call these only from a step.
  void add(CommitCycle& cycle, const TaskId& id, Duration wait,
           WatchList<model::Task>::Resume resume);
  void add(CommitCycle& cycle, const model::SetId& id, Duration wait,
           WatchList<model::Set>::Resume resume);

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  [[nodiscard]] std::optional<Time> next_wake() const override;
  void close(CommitCycle& cycle) override;
  void on_failure(const Error& failure) override;

 private:
  void time_out(CommitCycle& cycle, Time due);

  const Clock& clock_;
  WatchList<model::Task> tasks_;
  WatchList<model::Set> sets_;
  bool closed_ = false;
};

}  // namespace vcp::server
