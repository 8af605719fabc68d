// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "vcp/base/checkpoint.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"

/// The facts that the receipt of a task with checkpoints states about its checks.
///
/// Intervals are numbered from 1. Interval K ends at checkpoint K, and the last one, whose number
/// is one more than the count of checkpoints, ends with the program.
namespace vcp::model {

/// Commits to a list of checkpoints of any length.
struct CheckpointHash {
  std::uint64_t count = 0;
  Digest sha256 = {};  ///< All zeros for the empty list.

  /// Appends a checkpoint. The new hash is that of the old hash, the gas as eight big-endian bytes,
  /// and the state's hash.
  void add(const Checkpoint& checkpoint);

  friend bool operator==(const CheckpointHash&, const CheckpointHash&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<CheckpointHash> auto& r) {
  visit(r.count, r.sha256);
}

/// Consecutive intervals, including both ends.
struct IntervalRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  friend bool operator==(const IntervalRange&, const IntervalRange&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<IntervalRange> auto& r) {
  visit(r.first, r.last);
}

inline constexpr std::size_t kMaxCountedParties = 1'000;
inline constexpr std::size_t kMaxRerunRanges = 1'000;

/// The checks of all verified parts of a run. Its size is bounded, however long the run takes.
struct CheckRecord {
  CheckpointHash verified = {};
  /// The fewest nodes that agreed on a part. Unset if the coordinator ran every part.
  std::optional<std::uint32_t> fewest_votes = {};
  std::vector<std::uint64_t> nodes = {};   ///< Sorted fingerprints, at most kMaxCountedParties.
  std::vector<std::uint64_t> owners = {};  ///< The same for the owners of these nodes.
  std::uint64_t disputes = 0;              ///< How often a node's claim was found wrong.
  std::uint64_t outvoted = 0;  ///< How many of these were decided by votes, without a rerun.
  std::uint64_t audits = 0;    ///< How often agreed work was repeated as a sample.
  /// The intervals that the coordinator ran: sorted, not adjacent, and at most kMaxRerunRanges.
  std::vector<IntervalRange> rerun = {};
  std::uint64_t rerun_omitted = 0;  ///< The further intervals that it ran. Never the latest.

  /// Notes how many nodes agreed on a verified part, of which the coordinator ran some or nothing.
  void note_votes(std::uint32_t votes);

  /// Notes a node whose work became part of the verified run.
  void note_node(const NodeId& node, std::string_view owner);

  /// Notes intervals that the coordinator ran, and whose outcome is part of the verified run.
  void note_rerun(IntervalRange range);

  /// Returns whether the coordinator ran every interval of a task that has ended.
  [[nodiscard]] bool is_all_rerun() const;

  friend bool operator==(const CheckRecord&, const CheckRecord&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<CheckRecord> auto& r) {
  visit(r.verified, r.fewest_votes, r.nodes, r.owners, r.disputes, r.outvoted, r.audits, r.rerun,
        r.rerun_omitted);
}

}  // namespace vcp::model
