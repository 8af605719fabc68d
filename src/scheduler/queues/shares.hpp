// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>

#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

inline constexpr std::uint8_t kPriorities = 10;

struct Owner;

/// Where an owner stands among the others of a priority. Both figures are divided by its weight.
struct Standing {
  double held = 0;  ///< Its threads, or its memory in threads' worth if that is more.
  double used = 0;  ///< The same, summed over time.

  friend auto operator<=>(const Standing&, const Standing&) = default;
};

/// An owner's part of the mesh at one priority.
struct Share {
  Owner* owner = nullptr;
  std::uint8_t inverse_priority = 0;  ///< 9 minus the priority, so that higher ones sort first.
  std::uint32_t lanes = 0;            ///< How many of its lanes may start tasks.

  std::uint64_t leases = 0;
  std::uint64_t memory_mb = 0;
  double used = 0;
  std::optional<double> typical_ms = {};  ///< A moving average of its leases' time on a thread.

  std::uint64_t changed_at = 0;  ///< See Shares::last_change.
  std::list<Share*>::iterator in_changes = {};

  [[nodiscard]] std::uint8_t priority() const {
    return static_cast<std::uint8_t>(kPriorities - 1 - inverse_priority);
  }

  /// Returns whether its tasks give their threads up so soon that they are worth prefetching.
  [[nodiscard]] bool has_short_tasks() const;
};

/// An owner's current use of the mesh.
struct Owner {
  OwnerPolicy policy;
  std::uint64_t pending = 0;
  std::uint64_t running = 0;
  std::array<Share, kPriorities> shares{};       ///< Indexed by `inverse_priority`.
  std::map<Digest, std::uint64_t> content_uses;  ///< Reference counts from its active tasks.
};

/// Decides which owner's task of a priority starts next; see docs/internals/placement.md.
///
/// The owner that holds the least goes first. Threads cannot be divided, so between two owners that
/// are less than one task apart, the one that has used less goes first.
class Shares {
 public:
  explicit Shares(const Settings& settings) : settings_(settings) {}

  [[nodiscard]] Owner& owner(const std::string& name);
  [[nodiscard]] const std::unordered_map<std::string, Owner>& owners() const { return owners_; }

  /// Returns the share that a task counts towards, after the owner's cap on priorities.
  [[nodiscard]] Share& share_of(const TaskSpec& spec);

  /// Sets what memory is worth in threads.
  void set_capacity(std::uint64_t threads, std::uint64_t memory_mb);

  /// Returns what a task on `width` nodes holds, in threads.
  [[nodiscard]] double size_of(std::uint64_t memory_mb, std::uint32_t width) const;

  void note_start(Share& share, double size);

  /// Counts a lease among what an owner holds, until `release`.
  void hold(Share& share, std::uint64_t memory_mb);
  void release(Share& share, std::uint64_t memory_mb);

  /// Charges for the time that a lease has had a thread.
  void charge(Share& share, std::uint64_t memory_mb, Duration time);

  [[nodiscard]] Standing standing(const Share& share) const;

  /// Compares two shares of one priority, given the sizes of their next tasks. With three, the
  /// order need not be transitive.
  [[nodiscard]] std::partial_ordering compare(const Share& a, double size_of_a, const Share& b,
                                              double size_of_b) const;

  /// Returns a number that rises whenever a standing changes.
  [[nodiscard]] std::uint64_t last_change() const { return last_change_; }

  /// Returns the shares that have ever changed, the most recent first.
  [[nodiscard]] const std::list<Share*>& by_last_change() const { return changes_; }

 private:
  [[nodiscard]] double held_with(const Share& share, double more) const;
  void note_change(Share& share);

  const Settings& settings_;
  std::unordered_map<std::string, Owner> owners_;
  double threads_per_mb_ = 0;
  std::array<double, kPriorities> least_used_{};  // An owner counts as having used this much.
  std::list<Share*> changes_;
  std::uint64_t last_change_ = 0;

  /// Caches the last owner looked up, because consecutive tasks usually have the same owner.
  std::pair<const std::string, Owner>* last_owner_ = nullptr;
};

}  // namespace vcp::scheduler
