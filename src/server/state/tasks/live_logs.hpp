// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/protocol/node.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// Streams the standard error of running tasks to followers. A node sends a log only while it has
/// a follower. Logs are held in memory until `save` adds them to their tasks. Thread-safe.
class LiveLogs {
  struct Shared;

 public:
  static constexpr std::size_t kMaxBytes = 64 * 1024;  ///< per log, the same limit as in results
  static constexpr std::size_t kMaxFollowers = 1'000;
  static constexpr std::size_t kMaxFollowersPerOwner = 100;

  explicit LiveLogs(const Clock& clock);

  /// A subscription to one task's log. May outlive the LiveLogs.
  class Follower {
   public:
    /// Returns the part of the log received so far, starting at byte `position`. Requests the log
    /// from the node that runs rank 0, and switches to the next node if that lease is lost.
    /// With checkpoints, that log follows the one of the verified stretches.
    [[nodiscard]] std::string read(const model::Task& task, std::size_t position);

    Follower(std::shared_ptr<Shared> logs, const TaskId& task, std::shared_ptr<Signal> more);
    Follower(const Follower&) = delete;
    Follower& operator=(const Follower&) = delete;
    ~Follower();

   private:
    std::shared_ptr<Shared> logs_;
    TaskId task_;
    std::shared_ptr<Signal> more_;
  };

  /// Starts following the task's log. Sets `more` whenever there is more to read or the task
  /// changes. Fails with `rate_limited` if too many logs are being followed.
  [[nodiscard]] Result<std::unique_ptr<Follower>> follow(const model::Task& task,
                                                         std::shared_ptr<Signal> more);

  /// Wakes the followers of changed tasks. The writer calls this once readers can see the changes.
  void notify(std::span<const scheduler::TaskChange> changes);

  /// Returns the tasks whose logs have grown since `save`: all of them, or those of one node.
  [[nodiscard]] std::vector<TaskId> unsaved(const std::optional<NodeId>& node) const;

  /// Adds what has been received to the tasks that are about to be stored. The writer calls this
  /// before readers can see the changes.
  void save(std::span<const scheduler::TaskChange> changes);

  // --- For nodes.

  /// Appends the parts that belong to followed logs, and returns the logs that the node should send
  /// next. If there are none, waits up to `wait` for one of the node's tasks to get a follower.
  [[nodiscard]] Async<std::vector<protocol::FollowedLog>> exchange(
      NodeId node, std::vector<protocol::LogPart> parts, Duration wait, std::stop_token abandoned);

  /// Ends a node's wait.
  void wake(const NodeId& node);

  /// Ends all current and future waits of nodes.
  void close();

 private:
  class Listener;

  std::vector<protocol::FollowedLog> take(const NodeId& node,
                                          std::span<const protocol::LogPart> parts);

  const Clock& clock_;
  std::shared_ptr<Shared> logs_;
};

}  // namespace vcp::server
