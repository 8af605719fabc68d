// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "disk_cache.hpp"
#include "vcp/base/byte_source.hpp"
#include "vcp/base/checkpoint.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::node {

/// The states from which this node may soon continue a task. Their files have no names, so none is
/// left behind when the process ends. They and the states of running tasks take their disk space
/// from the content cache. Thread-safe.
class KeptStates {
 public:
  using Clock = std::chrono::steady_clock;
  using Room = std::shared_ptr<DiskCache::Room>;

  /// `cache` must outlive this object. Each kept state holds a file descriptor, hence `max_count`.
  KeptStates(DiskCache& cache, std::size_t max_count) : cache_(cache), max_count_(max_count) {}

  [[nodiscard]] Room empty_room() const { return std::make_shared<DiskCache::Room>(cache_); }

  /// Works like DiskCache::resize, but drops the oldest states if they are in the way.
  [[nodiscard]] Result<> resize(const Room& room, std::uint64_t bytes);

  /// Keeps a state of the task. Returns a source for it, which occupies `room` as long as it
  /// exists.
  ByteSource keep(const std::string& task_id, const Checkpoint& at, ByteSource file, Room room);

  [[nodiscard]] std::optional<ByteSource> find(const Checkpoint& at) const;

  /// Drops the state from which a task now continues, and the task's earlier ones.
  void drop_up_to(const std::string& task_id, const Checkpoint& at);

  void drop_kept_before(Clock::time_point time);

 private:
  struct Kept {
    std::string task_id;
    Checkpoint at;
    ByteSource file;
    Clock::time_point since;
  };

  DiskCache& cache_;
  const std::size_t max_count_;
  mutable Mutex mutex_;
  std::deque<Kept> kept_ VCP_GUARDED_BY(mutex_);  // oldest first
};

}  // namespace vcp::node
