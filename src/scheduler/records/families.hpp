// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "queues/ready.hpp"
#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Groups nodes by the join token or the invitation that admitted them, and knows the worst
/// standing in each such family. Nodes without a credential are ignored.
class Families {
 public:
  /// Adds a node, or catches up with its credit and its probation.
  void put(Handle handle, const Node& node);

  /// Takes out a node that is being removed. An ephemeral one leaves its debt to its family. That
  /// is not stored, since debts fade within an hour and no node can bring about a restart.
  void erase(Handle handle, const Node& node);

  /// Remembers a node that was caught, and is gone. A probation that it has not served never ends.
  void remember_offender(const Node& node);

  /// Halves the debts that nodes have left behind.
  void halve_debts();

  /// Gives a new node the worst probation and debt in its family, so that a new name gains nothing.
  void pass_on_standing(Node& fresh) const;

  /// Lets a node that is about to be charged count on from the offences that its family has served.
  void pass_on_served_offences(Node& caught) const;

  [[nodiscard]] std::uint64_t size_of(const TokenId& credential) const;
  [[nodiscard]] std::vector<Handle> nodes_of(const TokenId& credential) const;

  /// Returns whether a node with this credential was ever caught, whether or not it is gone.
  [[nodiscard]] bool had_offender(const TokenId& credential) const;

 private:
  struct Standing {
    std::int32_t debt = 0;
    std::uint64_t offences = 0;  ///< 0 unless the node is on probation.

    friend bool operator==(const Standing&, const Standing&) = default;
  };

  struct Family {
    std::map<Handle, Standing> nodes;
    std::multiset<std::int32_t> debts;      ///< One for each of `nodes`.
    std::multiset<std::uint64_t> offences;  ///< One for each of `nodes`.
    Standing left_behind;
    bool had_offender = false;
    std::uint64_t served = 0;  ///< The most `lasting_offences` that any of its nodes has had.

    void note_offender(const Node& node);
    void add(Handle handle, Standing standing);
    void remove(Handle handle);
    [[nodiscard]] bool is_blank() const {
      return nodes.empty() && left_behind == Standing() && !had_offender;
    }
  };

  [[nodiscard]] static Standing standing_of(const Node& node);
  [[nodiscard]] const Family* find(const TokenId& credential) const;

  std::map<TokenId, Family> families_;
};

}  // namespace vcp::scheduler
