// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "rest/witnessing.hpp"

namespace vcp::daemon {

/// Decides which checkpoint each witness is sent, and keeps the cosignatures. Not thread-safe.
///
/// A client needs k cosignatures on the same checkpoint, and a witness cannot go back to an
/// older one. If each witness were always sent the newest, two slow witnesses might never cosign
/// the same one. So one checkpoint is the anchor, which every witness is sent before any later one.
/// Once all responding witnesses have cosigned it, the newest checkpoint becomes the anchor.
/// Meanwhile, fast witnesses continue with newer checkpoints, so a slow witness does not hold them
/// up.
class CosignedCheckpoints {
 public:
  using Checkpoint = rest::Witnessing::Checkpoint;

  /// A checkpoint and the cosignatures that it has so far.
  struct Entry {
    const Checkpoint plain;
    std::vector<std::string> lines;  ///< one per witness; empty until it has cosigned
    Checkpoint cosigned;             ///< `plain` with the lines appended

    [[nodiscard]] std::uint64_t size() const { return plain->tree.size(); }
    [[nodiscard]] std::size_t count() const;
  };

  /// Witnesses are numbered from 0. `first` is the first anchor.
  CosignedCheckpoints(std::size_t witnesses, const Checkpoint& first);

  /// Makes this the newest checkpoint for witnesses, unless the log has not grown.
  void offer(const Checkpoint& checkpoint);

  /// Returns the checkpoint to send to a witness, or null if there is none.
  /// If `again` is true, this may be the newest one even if the witness has already cosigned it.
  [[nodiscard]] std::shared_ptr<Entry> next(std::size_t witness, bool again) const;

  /// Returns the size of the last tree that the witness is known to have cosigned.
  [[nodiscard]] std::uint64_t old_size(std::size_t witness) const;
  void set_old_size(std::size_t witness, std::uint64_t size);

  /// Records a verified cosignature, which replaces an earlier one by that witness.
  void add(std::size_t witness, const std::shared_ptr<Entry>& entry, std::string line);

  /// Records that a request failed. The anchor does not wait for the witness until it cosigns.
  void add_failure(std::size_t witness);

  /// See rest::Witnessing.
  [[nodiscard]] Checkpoint most_cosigned(std::uint64_t leaves) const;
  [[nodiscard]] Checkpoint latest_agreed() const { return agreed_->cosigned; }

 private:
  struct Progress {
    std::uint64_t old_size = 0;
    bool failing = false;
  };

  [[nodiscard]] std::shared_ptr<Entry> make_entry(const Checkpoint& checkpoint) const;
  [[nodiscard]] bool can_add(std::size_t witness, const Entry& entry) const;
  void advance_anchor();
  void keep(const std::shared_ptr<Entry>& entry);

  std::vector<Progress> witnesses_;
  std::shared_ptr<Entry> newest_;
  std::shared_ptr<Entry> anchor_;
  std::shared_ptr<Entry> agreed_;  ///< the last completed anchor, or the first checkpoint

  /// The entries with more cosignatures than any later entry; at most one per witness.
  std::vector<std::shared_ptr<Entry>> kept_;
};

}  // namespace vcp::daemon
