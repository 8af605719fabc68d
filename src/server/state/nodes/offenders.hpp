// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <unordered_map>
#include <unordered_set>

#include "vcp/base/system/mutex.hpp"
#include "vcp/model/node.hpp"
#include "vcp/model/task.hpp"

namespace vcp::server {

/// The nodes that were ever caught with a wrong result, including removed ones. Thread-safe.
class Offenders {
 public:
  /// Records the latest offence of a node. Ignores a node that was never caught.
  void add(const model::Node& node);

  /// Records a wrong result for which no node can be blamed. Tasks that reused it are suspect too.
  void add_refuted(const TaskId& task);

  /// Forgets a node on whose answers no task rests any more.
  void forget(const model::Node& node);

  /// Returns whether no node was ever caught, and no result refuted. This never becomes true again,
  /// even after a restart, because retention keeps the worst offender of each token.
  [[nodiscard]] bool empty() const { return version_ == 0; }

  /// Returns a number that grows whenever more results may have become suspect.
  [[nodiscard]] std::uint64_t version() const { return version_; }

  /// Returns whether some tasks may be suspect, of which only `may_have_run` is known.
  [[nodiscard]] bool may_doubt(const std::function<bool(const NodeId&)>& may_have_run) const;

  /// Returns whether the task has ended with a result that it would not have had without the
  /// answers of nodes that were caught later. It stays suspect unless a later check confirms it.
  [[nodiscard]] bool is_suspect(const model::Task& task) const;

  /// Returns whether the verified part of a task with checkpoints needs the word of a node that was
  /// caught later, or was on probation for a wrong result of its own.
  [[nodiscard]] bool rests_on_caught_node(const model::Task& task,
                                          const model::VerifiedPart& verified) const;

 private:
  [[nodiscard]] bool may_have_forgotten_offender(const model::Task& task,
                                                 const model::VerifiedPart& verified) const
      VCP_REQUIRES_SHARED(mutex_);
  [[nodiscard]] bool was_caught_after(const model::Lease& lease) const VCP_REQUIRES_SHARED(mutex_);

  mutable SharedMutex mutex_;
  /// For each name, maps the time at which a node registered to its `caught_at`. Several nodes can
  /// have had the same name, one after the other.
  std::unordered_map<NodeId, std::map<Time, Time>> caught_ VCP_GUARDED_BY(mutex_);
  std::unordered_set<TaskId> refuted_ VCP_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> version_ = 0;  // Spares an honest mesh the lock.
};

}  // namespace vcp::server
