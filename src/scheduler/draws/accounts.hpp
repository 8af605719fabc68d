// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "queues/classes.hpp"
#include "records/nodes.hpp"

namespace vcp::scheduler {

/// Limits how many quorums each node opens, in a way that does not depend on how the tasks are
/// divided into classes.
///
/// Classes share an `Account` if the same nodes suit them, and so do all classes that suit most
/// nodes. The others are kept apart, because a few nodes may have such a class to themselves, and
/// must not spend elsewhere what they are allowed there.
class Accounts {
 public:
  Accounts(const Classes& classes, const Nodes& nodes) : classes_(classes), nodes_(nodes) {}

  /// Makes room for a new node's handle. A handle keeps its open tasks when its node is removed.
  void add_node(Handle node);
  void remove_node(Handle node);

  /// Gives each indexed class the account that its pool now calls for.
  void assign();

  /// Records which accounts have tasks that the placement could not start.
  void note_backlogs();

  /// Adds the node to a class's pool, or updates its entry.
  void put(Handle node, Quorums& quorums, bool is_ready) const;

  /// Lets the node's share count for a little more in the account, if its record calls for that.
  void raise_ceiling(Handle node, Account& account) const;

  /// Returns whether the node may have the first replica of another task of the class.
  [[nodiscard]] bool may_open(Handle node, const Quorums& quorums) const;

  /// Counts a task in the account that its class has now. The caller keeps that alive for `close`.
  void open(Handle node, const Quorums& quorums);
  void close(Handle node, Account& account);

 private:
  /// The open tasks of one account whose first replicas went to one node.
  struct Opened {
    const Account* account = nullptr;
    std::uint32_t tasks = 0;
    double part = 0;  ///< The node's part of the shares when it opened the last one.
  };

  [[nodiscard]] double full_share(Handle node, const Account& account) const;
  [[nodiscard]] double ceiling(Handle node, const Account& account) const;
  void move(Quorums& quorums, const std::shared_ptr<Account>& account) const;

  const Classes& classes_;
  const Nodes& nodes_;
  const std::shared_ptr<Account> common_ = std::make_shared<Account>(Account{.is_common = true});
  std::vector<std::vector<Opened>> opened_;  // Indexed by handle.
};

}  // namespace vcp::scheduler
