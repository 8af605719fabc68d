// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "engine/gate.hpp"
#include "expiry_queue.hpp"
#include "state/nodes/offenders.hpp"

namespace vcp::server {

/// A limit that is unset keeps everything.
struct RetentionOptions {
  std::optional<Duration> ended_for = {};
  std::optional<std::uint64_t> ended_tasks = {};
  std::optional<Duration> unused_blobs_for = {};
};

/// Deletes the records of caught ephemeral nodes that left before every remaining task was made.
/// The worst of each token stay, because later nodes inherit their probation and served offences.
[[nodiscard]] Result<> forget_offenders(const store::Backend& backend, store::Batch& batch,
                                        Offenders& offenders, Time now);

/// Deletes expired tasks and unused blobs. A pool job takes one batch at a time from the
/// ExpiryQueue, and queues a command that deletes it. A set's tasks are kept as long as the set:
/// when the set expires, it is deleted first and its tasks follow.
class Retention final : public Consumer {
 public:
  /// `ended` must outlive the object, and be current whenever `on_commit` is called.
  Retention(Services& services, CommandQueue& queue, DurableGate& gate, const EndedCounts& ended,
            const RetentionOptions& options)
      : services_(services),
        queue_(queue),
        gate_(gate),
        ended_(ended),
        keep_(options),
        expiry_(services.views.store, services.views.sets, services.views.resumable) {}

  [[nodiscard]] Result<> load(RecoveredState& stored) override;
  void start(const scheduler::Changes& /*changes*/) override { finish_set_deletions(); }
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void sweep(Transaction& transaction) override;

 private:
  struct DeleteExpired;

  [[nodiscard]] std::uint64_t surplus() const;
  [[nodiscard]] bool is_scan_due() const;
  void start_scan(CommitCycle& cycle);
  void note_late_endings(const scheduler::Changes& changes);
  void note_size(const model::Set& set);
  void return_unblocked(const Transaction& transaction);
  void finish_scan(Transaction& transaction, const Result<ExpiryQueue::Expired>& expired);
  [[nodiscard]] Result<> delete_expired(Transaction& transaction,
                                        const ExpiryQueue::Expired& expired);
  void finish_set_deletions(std::string_view only = {});
  void delete_checkpoints();

  Services& services_;
  CommandQueue& queue_;
  DurableGate& gate_;
  const EndedCounts& ended_;
  const RetentionOptions keep_;

  ExpiryQueue expiry_;                      ///< used only by the one scan that is running
  ExpiryQueue::Request next_;               ///< what the next scan must be told
  std::deque<ExpiryQueue::Entry> blocked_;  ///< running sets, and whatever other work needs
  /// The ended rows of the running sets that exceed the limit on tasks by themselves.
  std::map<model::SetId, std::uint64_t> oversized_;
  TaskId scanned_to_;
  std::string next_trace_;
  bool scanning_ = false;
  bool scan_again_ = false;
  std::uint64_t uncounted_ = 0;           ///< the part of the surplus that is due to repairs
  std::uint64_t kept_at_empty_scan_ = 0;  ///< tasks retained when a scan last found none to delete
};

}  // namespace vcp::server
