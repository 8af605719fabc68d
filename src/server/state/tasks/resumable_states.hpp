// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "records/records.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"

/// The states that are kept after tasks with checkpoints have failed or were cancelled, so that a
/// retry can resume. They are stored apart from the tasks, which usually outlive them.
namespace vcp::server {

struct ResumableRecord {
  TaskId task;
  std::string owner;
  Time ended_at;
  model::Stretches progress;

  /// Returns the files of the verified state and of the rollback point.
  [[nodiscard]] std::vector<StoredFile> files() const;
};

/// The keys of these records in Table::meta.
inline constexpr std::string_view kResumableKeys = "resumable/";
inline constexpr std::string_view kResumableKeysEnd = "resumable0";
[[nodiscard]] std::string resumable_key(const TaskId& task);

[[nodiscard]] std::string encode(const ResumableRecord& record);
[[nodiscard]] Result<ResumableRecord> decode_resumable(std::string_view bytes);

/// The part of a ResumableRecord that stays in memory.
struct ResumableState {
  std::string owner;
  Time expires_at;
  std::uint64_t gas = 0;
  std::uint64_t bytes = 0;  ///< The size of the files and the record together.
  std::vector<StoredFile> files;
  std::vector<std::string> chains = {};  ///< The keys by which the task's other attempts find it.
};

/// An index of all kept states. Thread-safe.
class ResumableStates {
 public:
  [[nodiscard]] std::optional<ResumableState> find(const TaskId& task) const;
  [[nodiscard]] std::uint64_t bytes() const;

  /// Returns the tasks with a state that have one of these `chains`, the furthest state first.
  [[nodiscard]] std::vector<TaskId> find_in_chains(const std::vector<std::string>& chains) const;

  /// Returns a task whose state has expired, if there is one.
  [[nodiscard]] std::optional<TaskId> find_expired(Time now) const;

  /// Returns the task whose state should make room first: the oldest of the owner who has the most
  /// bytes, so that one owner cannot push out all others.
  [[nodiscard]] std::optional<TaskId> find_most_expendable() const;

  void add(const TaskId& task, ResumableState state);

  /// Removes and returns the task's entry, if it has one.
  std::optional<ResumableState> take(const TaskId& task);

 private:
  struct Share {
    std::uint64_t bytes = 0;
    std::set<std::pair<Time, TaskId>> by_expiry;  // never empty
  };

  mutable Mutex mutex_;
  std::unordered_map<TaskId, ResumableState> by_task_ VCP_GUARDED_BY(mutex_);
  std::map<std::string, Share> by_owner_ VCP_GUARDED_BY(mutex_);
  std::set<std::pair<std::string, TaskId>> by_chain_ VCP_GUARDED_BY(mutex_);
  std::uint64_t bytes_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::server
