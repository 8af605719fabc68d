// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

#include "vcp/base/time.hpp"

namespace vcp::scheduler {

/// Returns the earlier of two times, either of which may be unset.
[[nodiscard]] inline std::optional<Time> earlier(std::optional<Time> a, std::optional<Time> b) {
  return !a || (b && *b < *a) ? b : a;
}

/// A queue of timers, ordered by expiry time.
template <class Key>
class TimerQueue {
 public:
  void set(Time at, Key key) { entries_.emplace(at, std::move(key)); }
  void drop(Time at, const Key& key) { entries_.erase({at, key}); }

  /// Removes the earliest timer that is due and returns its key, or nullopt if none is due.
  [[nodiscard]] std::optional<Key> take_due(Time now) {
    if (entries_.empty() || entries_.begin()->first > now) return std::nullopt;
    return std::move(entries_.extract(entries_.begin()).value().second);
  }

  [[nodiscard]] std::optional<Time> next() const {
    if (entries_.empty()) return std::nullopt;
    return entries_.begin()->first;
  }

 private:
  std::set<std::pair<Time, Key>> entries_;
};

/// A TimerQueue with at most one timer per key, which can be cancelled by key alone. Optimized for
/// being empty most of the time.
template <class Key>
class KeyedTimers {
 public:
  void set(Time at, const Key& key) {
    drop(key);
    times_.emplace(key, at);
    timers_.set(at, key);
  }

  void drop(const Key& key) {
    if (times_.empty()) return;
    if (const auto time = times_.extract(key)) timers_.drop(time.mapped(), key);
  }

  [[nodiscard]] std::optional<Key> take_due(Time now) {
    std::optional<Key> due = timers_.take_due(now);
    if (due) times_.erase(*due);
    return due;
  }

  [[nodiscard]] std::optional<Time> next() const { return timers_.next(); }

  /// Returns when the key's timer is due, or nullopt if it has none.
  [[nodiscard]] std::optional<Time> of(const Key& key) const {
    const auto found = times_.find(key);
    return found == times_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  TimerQueue<Key> timers_;
  std::unordered_map<Key, Time> times_;
};

}  // namespace vcp::scheduler
