// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "ready.hpp"
#include "vcp/base/random.hpp"

namespace vcp::scheduler {

/// The nodes that take part in the draws for the quorums of one class, whether they are busy or
/// not. A change and a draw both take time that is logarithmic in the number of nodes.
class DrawPool {
 public:
  /// A sum of shares, and the part of it whose nodes could start a task now.
  struct Weight {
    std::uint64_t all = 0;
    std::uint64_t ready = 0;

    [[nodiscard]] double ready_part() const {
      return all == 0 ? 0 : static_cast<double>(ready) / static_cast<double>(all);
    }
  };

  /// Adds the node, or updates its entry. `correction` is added to its share.
  void put(Handle handle, const Node& node, bool is_ready, double correction = 0);
  void erase(Handle handle);

  [[nodiscard]] bool contains(Handle handle) const { return share(handle) > 0; }
  [[nodiscard]] const std::vector<Handle>& members() const { return members_; }
  [[nodiscard]] bool is_ready(Handle member) const { return by_handle_[member].weight.ready > 0; }

  /// Returns a hash of the set of members.
  [[nodiscard]] std::uint64_t fingerprint() const { return fingerprint_; }

  /// Returns whether one owner controls all nodes. An invitation may be passed on to anybody,
  /// so the nodes that came with one do not count as one party.
  [[nodiscard]] bool is_one_party() const { return owners_.size() <= 1 && invited_ == 0; }

  /// Returns whether two thirds of the shares are ready, so that being ready gains little.
  [[nodiscard]] bool is_mostly_ready() const { return 3 * total_.ready >= 2 * total_.all; }

  /// Returns the node's part of all shares, from 0 to 1.
  [[nodiscard]] double part_of(Handle handle) const;

  /// Returns the weight of all nodes, except those of `owners`, which must be distinct.
  [[nodiscard]] Weight weight(std::span<const std::string> owners = {}) const;

  /// Draws one of the members that `admits` accepts, each in proportion to its share. `among` must
  /// include all of those.
  [[nodiscard]] std::optional<Handle> draw(Random& random, const std::vector<Handle>& among,
                                           auto admits) const {
    for (std::size_t i = 0; i < kSamples && among.size() > kSamples && total_.all > 0; ++i) {
      if (const Handle node = at(random.below(total_.all)); admits(node)) return node;
    }
    std::optional<Handle> drawn;
    std::uint64_t seen = 0;
    for (const Handle node : among) {
      if (!contains(node) || !admits(node)) continue;
      seen += share(node);
      if (random.below(seen) < share(node)) drawn = node;
    }
    return drawn;
  }

 private:
  /// How many nodes are sampled before all of them are examined.
  static constexpr std::size_t kSamples = 32;

  using Owners = std::unordered_map<std::string, Weight>;

  struct Member {
    Weight weight;  ///< Zero unless the node is a member.
    Owners::value_type* owner = nullptr;
    std::uint32_t position = 0;  ///< In `members_`.
    bool is_invited = false;
  };

  [[nodiscard]] std::uint64_t share(Handle handle) const {
    return handle < by_handle_.size() ? by_handle_[handle].weight.all : 0;
  }
  [[nodiscard]] Handle at(std::uint64_t point) const;
  void make_room(Handle handle);
  void set_weight(Handle handle, Weight weight);

  std::vector<Member> by_handle_;    // Its size is a power of two.
  std::vector<std::uint64_t> sums_;  // A Fenwick tree of the shares, indexed by handle + 1.
  std::vector<Handle> members_;
  Owners owners_;
  Weight total_;
  std::size_t invited_ = 0;
  std::uint64_t fingerprint_ = 0;
};

}  // namespace vcp::scheduler
