// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Identifies a poll: a node's open request for leases.
enum class PollId : std::uint64_t {};

/// A lease and its task, as delivered to a node.
struct Offer {
  TaskPtr task;
  Lease lease;
  Time deadline;
  std::uint8_t priority = 0;  ///< After the cap of the task's owner.
};

/// The response to a poll. It contains no offers if the poll timed out.
struct PollResponse {
  PollId poll{};
  std::vector<Offer> offers;
};

/// A status change of a task or a node.
struct Transition {
  struct OfTask {
    TaskId task;
    std::shared_ptr<const TaskSpec> spec;
    TaskStatus status;
  };
  struct OfNode {
    NodeId node;
    NodeStatus status;
  };

  Time at;
  std::variant<OfTask, OfNode> subject;
};

/// A result that a check has contradicted. It puts its node on probation.
struct Offence {
  NodeId node;
  TaskId task;                    ///< Zero if an administrator distrusts the node.
  bool is_doubt = false;          ///< The rules that the node declares may explain the difference.
  std::uint64_t shared_with = 0;  ///< Nodes with the same credential that now share the probation.
  Time registered_at = {};        ///< Tells the node from others of its name.
};

/// Checkpoints of a task that have passed its verification. They replace all that it had from
/// `first` on, because a task may return to an earlier state.
struct VerifiedCheckpoints {
  TaskId task;
  std::uint64_t first = 0;  ///< How many of the task's checkpoints come before these.
  std::vector<Checkpoint> list = {};
};

/// A piece of content that a record has begun to refer to.
struct AddedContent {
  std::string owner;
  Digest digest;
  std::uint64_t size = 0;
};

/// A changed record, and whether it must be written to the store. Changes such as renewals and
/// telemetry are kept in memory only.
template <class Ptr>
struct Change {
  Ptr record;
  bool durable = true;
};

/// The task is mutable so that the caller can add its receipt before publishing it to readers.
using TaskChange = Change<std::shared_ptr<Task>>;

/// Everything that happened since the last `take_changes`: the records to store and publish, and
/// the poll responses to send once those records are durable.
struct Changes {
  std::vector<TaskChange> tasks;
  std::vector<Change<SetPtr>> sets;
  std::vector<SetId> removed_sets;
  std::vector<Change<NodePtr>> nodes;
  std::vector<NodeId> removed_nodes;
  /// The last records of the removed nodes that were ever caught. They must be stored, and passed
  /// to `Scheduler::restore_offender` after a restart.
  std::vector<NodePtr> removed_offenders;
  std::vector<Offence> offences;
  std::vector<PollResponse> polls;
  /// For tasks with checkpoints, the scheduler lists all content that it keeps from reports and
  /// verdicts. Count these references before releasing `dropped_contents`.
  std::vector<AddedContent> added_contents;
  std::vector<VerifiedCheckpoints> checkpoints;  ///< In chronological order.
  /// The owner and digest of each piece of content that a record has stopped referring to.
  std::vector<std::pair<std::string, Digest>> dropped_contents;
  std::vector<TaskPtr> to_verify;       ///< Call `Scheduler::verified` for each.
  std::vector<TaskPtr> to_begin;        ///< Predecessors ended; call `Scheduler::begin` for each.
  std::vector<Transition> transitions;  ///< In chronological order.
  std::optional<Epoch> last_epoch;      ///< Set if new epochs were issued.
};

}  // namespace vcp::scheduler
