// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "engine/gate.hpp"
#include "state/content/bucket_contents.hpp"

namespace vcp::server {

struct BucketOptions {
  BucketContents* contents = nullptr;  ///< null without a bucket; else the origin of the files
  /// The life of an object after its tombstone. Dumps of the store stay whole for this long, and a
  /// store whose copy has taken the bucket has this long to notice.
  Duration delete_after = std::chrono::days(7);
  Duration look_every = std::chrono::seconds(10);  ///< the time between rounds if nothing happens
};

/// Looks after the bucket in rounds. A round commits the store's next claim and the tombstones of
/// unused objects. Then, on a pool, it checks that the bucket works and whether a copy of the store
/// uses it too, shows the claim, and deletes the objects whose tombstones are old enough.
///
/// A bucket cannot refuse a deposed leader, but the store can: such a leader commits no tombstones,
/// so whatever it still deletes is of no use to its successors either.
class BucketKeeper final : public Consumer {
 public:
  BucketKeeper(Services& services, CommandQueue& queue, const DurableGate& gate,
               const BucketOptions& options)
      : services_(services), queue_(queue), gate_(gate), options_(options) {}

  Result<> load(RecoveredState& stored) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  [[nodiscard]] std::optional<Time> next_wake() const override { return next_tick_; }

 private:
  struct Plan {
    BucketClaim claim;
    std::optional<BucketRecord> to_admit;  ///< set until the bucket has admitted the store
    Time delete_until;                     ///< the time of the newest tombstone that is due
  };
  struct Findings {
    bool works = false;
    std::string rivalry = {};  ///< advice for the operator, if there are rivals
    std::vector<Tombstone> deleted = {};
    Result<> tidied = {};
  };

  void begin_round(CommitCycle& cycle, bool is_claim_due);
  [[nodiscard]] Findings visit_bucket(const Plan& plan) const;
  void end_round(CommitCycle& cycle, const Findings& findings);
  void note_rivals(CommitCycle& cycle, const std::string& rivalry);
  void search_for_orphans();

  Services& services_;
  CommandQueue& queue_;
  const DurableGate& gate_;
  const BucketOptions options_;
  BucketContents* const contents_ = options_.contents;

  BucketRecord record_;
  BucketClaim claim_;
  bool is_admitted_ = false;
  bool is_rivalry_logged_ = false;
  bool is_failure_logged_ = false;

  // These are times of the steady clock.
  std::optional<Time> next_tick_;  // not set during a round, or without a bucket
  Time next_round_;                // at the latest
  Time next_search_;
};

}  // namespace vcp::server
