// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <queue>
#include <string_view>
#include <vector>

#include "deletion.hpp"
#include "state/services.hpp"

namespace vcp::server {

inline constexpr std::size_t kMaxExpiredPerScan = 1'000;

/// Returns a task's creation time, which is the first 48 bits of its version 7 UUID (RFC 9562).
[[nodiscard]] Time made_at(std::string_view id);

/// Yields ended tasks and sets in the order in which retention deletes them: by time of ending, and
/// those with kept states last.
///
/// The store has no index for that, which would cost a write for each task. But nothing ends before
/// it was created. So the queue reads tasks in order of creation into a heap, whose top is next
/// once the reading has passed its time of ending. Each task is read once for this, and once for
/// its deletion. In between it takes 32 bytes of memory, or 16 in a set. Not thread-safe.
class ExpiryQueue {
 public:
  /// A set, or a task outside sets. The least is deleted first.
  struct Entry {
    bool is_spared = false;  ///< It has a kept state, and is within the age limit.
    bool is_set = false;
    Time ended_at;
    std::array<std::uint8_t, 16> id;

    friend std::strong_ordering operator<=>(const Entry& a, const Entry& b) {
      if (a.is_spared != b.is_spared) return a.is_spared <=> b.is_spared;
      return a.ended_at != b.ended_at ? a.ended_at <=> b.ended_at : a.id <=> b.id;
    }
  };

  struct Request {
    Time ended_before = Time::min();   ///< Work that ended by this time has expired.
    std::uint64_t surplus = 0;         ///< How many tasks to delete regardless of age.
    std::uint64_t transient = 0;       ///< How much of the surplus must not cost a kept state.
    std::uint64_t commit = 0;          ///< The last commit that `ended_late` and the store cover.
    bool restart = false;              ///< Whether to begin again at the first task.
    bool has_changed_repairs = false;  ///< Whether the tasks with repairs must be counted again.
    std::vector<TaskId> ended_late = {};  ///< Tasks up to `reached` that have ended since.
    /// Entries that were yielded earlier: deleted sets, whose tasks come next, and whatever could
    /// not be deleted then.
    std::vector<Entry> returned = {};
  };

  struct Expired {
    std::vector<EndedTask> tasks;  ///< No task appears twice.
    std::vector<Entry> sets;
    std::vector<Entry> running_sets;  ///< To be returned when they have ended.
    TaskId reached;                   ///< The last task that was read in order of creation.
    bool more = false;                ///< Whether the scan stopped at a limit on its work.
    /// How much of the surplus is due to repairs. A task and its repair count as one, because the
    /// repairs of later stages, and clients that hold its id, find the new result through it.
    std::uint64_t uncounted = 0;
  };

  ExpiryQueue(const store::Backend& backend, const SetRegistry& sets, const ResumableStates& states)
      : backend_(backend), sets_(sets), states_(states) {}

  /// Takes the next batch out of the queue. After an error, the next request must restart.
  [[nodiscard]] Result<Expired> scan(const Request& request);

 private:
  struct Members {
    std::vector<TaskId> ids;
    Time last_made;
    bool has_state = false;
  };
  struct Progress;

  void accept(const Request& request);
  [[nodiscard]] Result<bool> advance(Progress& progress);
  [[nodiscard]] Result<> read_ahead(Progress& progress);
  void add(const model::Task& task);
  void take_top(Progress& progress);
  void take_set(Entry entry, Progress& progress);
  void doom_members(const model::SetId& set);

  const store::Backend& backend_;
  const SetRegistry& sets_;
  const ResumableStates& states_;

  TaskId reached_;
  std::optional<std::uint64_t> repaired_;  // the number of tasks with repairs, if it is known
  /// An entry may be placed too early. That is corrected when it reaches the top.
  std::priority_queue<Entry, std::deque<Entry>, std::greater<>> heap_;
  std::map<model::SetId, Members> members_;
  std::deque<TaskId> unread_;  // ended after the reading had passed them
  std::deque<TaskId> doomed_;  // to be yielded next, whatever the limits are
};

}  // namespace vcp::server
