// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "content/disk_cache.hpp"
#include "live_log.hpp"
#include "prefetch.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/lease.hpp"

namespace vcp::node {

/// The additional state of a lease that has a stretch.
struct StretchEntry {
  ByteSource start;  ///< the state to continue from, until the program no longer needs it
  std::stop_source hand_over;

  // The members below are guarded by the LeaseTable's mutex.
  bool has_checkpoint = false;
  bool has_paused = false;                ///< its result is a state
  std::shared_ptr<const ByteSource> end;  ///< that state, as long as the coordinator may need it
  /// Set once the node wants to be rid of the lease: how long it waits for a first checkpoint.
  std::optional<std::chrono::steady_clock::time_point> hand_back_at;
};

/// A lease that the node holds, together with its content and its progress.
struct LeaseEntry {
  using Clock = std::chrono::steady_clock;

  enum class State : std::uint8_t { fetching, waiting, running, finished };

  Lease lease;
  std::unordered_map<Digest, std::shared_ptr<const MappedFile>> files;  ///< the lease's content
  std::vector<Digest> missing_content;  ///< content not yet in `files`, fetched from back to front
  std::stop_source stop;
  LiveLog log;                            ///< standard error so far
  std::unique_ptr<StretchEntry> stretch;  ///< set if the lease has one

  // The members below are guarded by the LeaseTable's mutex.
  State state = State::fetching;
  Clock::time_point since;              ///< when the lease entered this state
  Clock::duration preparation_time{0};  ///< time spent on preparation, such as compiling
  std::optional<Clock::time_point> preparing_since;  ///< set during preparation
  bool hand_back = false;                            ///< this node has stopped the run
  bool output_capped = false;                        ///< the node lowered the output limit
  std::uint64_t file_bytes = 0;                      ///< size of the result's files or state
  bool discarded = false;                            ///< revoked, so its result is not resent
  bool owes_log = false;         ///< revoked while running, so its log is still sent
  bool has_file = false;         ///< its result keeps a file open
  std::optional<Report> report;  ///< set when finished, until it is taken for sending
};

using LeaseEntryPtr = std::shared_ptr<LeaseEntry>;

/// Tracks every lease from its arrival until its result is settled. Ready leases start by
/// priority and then in FIFO order, as memory allows. Thread-safe.
class LeaseTable {
 public:
  struct Bounds {
    std::uint32_t slots = 1;
    std::uint32_t threads = 1;
    std::uint64_t memory_mb = 0;            ///< limit for all running tasks together
    std::uint64_t file_bytes = UINT64_MAX;  ///< caps scratch, output and unsent files separately
    /// No task that writes files starts while this many results with files or states are unsent.
    std::size_t unsent_files = SIZE_MAX;
  };

  explicit LeaseTable(Bounds bounds) : bounds_(bounds) {}

  /// Returns the disk space that one running task may use for output files, and again for scratch.
  [[nodiscard]] std::uint64_t file_bytes_per_thread() const {
    return bounds_.file_bytes / bounds_.threads;
  }

  /// Adds a new lease whose content has yet to be fetched. Hands it back and returns null if it can
  /// never run here, exceeds the node's limits, or the table is closed. The coordinator's limits
  /// are not trusted: output limits are capped at what the owner allows.
  [[nodiscard]] LeaseEntryPtr accept(Lease lease);

  /// Marks a lease as ready to run, once its content is available.
  void ready(const LeaseEntryPtr& held);

  /// Ends a lease that has not started to run.
  void abandon(const LeaseEntryPtr& held, RunStatus status, std::string detail);

  /// Hands back a lease that can never run here.
  void refuse(const LeaseEntryPtr& held, std::string detail);

  /// Blocks until a lease can run, and returns it. Returns null after shut_down().
  [[nodiscard]] LeaseEntryPtr take();

  /// Marks the start or end of preparation, which does not count towards the lease's time limit.
  void set_preparing(LeaseEntry& held, bool preparing);

  /// Returns how many leases have been downloading or compiling since before `time`.
  [[nodiscard]] std::size_t preparing_since_before(LeaseEntry::Clock::time_point time) const;

  /// Returns whether any lease has this module.
  [[nodiscard]] bool needs_module(const Digest& module) const;

  /// Records the result of a lease from take(). `thread_time` is how long it occupied its thread.
  /// Returns true if no other result was waiting; only then does the reporter need to be woken.
  bool finish(const LeaseEntryPtr& held, Report report, Load::Seconds thread_time);

  /// Takes finished reports up to a total of about `max_bytes`, but at least one if any exist.
  [[nodiscard]] std::vector<Report> take_finished(std::size_t max_count, std::size_t max_bytes);

  /// Puts back results that could not be submitted. They go to the end of the queue, so that one
  /// bad result cannot block the rest. Results whose lease has since been cancelled are dropped.
  void requeue(std::vector<Report> reports);

  /// Removes a lease whose result the coordinator has accepted or permanently rejected.
  void settle(Epoch epoch);

  /// Stops and discards a lease that the coordinator has revoked. If its program has written a log,
  /// that is offered to the coordinator once.
  void cancel(Epoch epoch);
  void cancel_all();

  /// Hands back all leases that have not started to run.
  void hand_back_unstarted();

  /// Hands back leases that have been waiting for a thread since before `time`.
  void hand_back_ready_before(LeaseEntry::Clock::time_point time);

  /// Returns since when a lease has been waiting for a thread, for the one that has waited longest.
  [[nodiscard]] std::optional<LeaseEntry::Clock::time_point> waiting_since() const;

  /// Stops all running tasks, so that their leases are handed back.
  void hand_back_running();

  /// Makes running stretches pause at their newest checkpoint, or else at their first. Hands back
  /// those that have not started. Earlier deadlines still apply.
  void hand_over_stretches(LeaseEntry::Clock::time_point deadline);

  /// Notes that a running stretch has a state to hand over.
  void passed_checkpoint(LeaseEntry& held);

  /// Stops the stretches that have not reached a checkpoint by their deadline.
  void hand_back_overdue(LeaseEntry::Clock::time_point now);

  /// Stops accepting leases.
  void close();

  /// Makes all current and future calls to take() return null.
  void shut_down();

  /// Returns whether unsent results have been at their limit since before `time`.
  [[nodiscard]] bool is_backed_up_since_before(LeaseEntry::Clock::time_point time) const;

  [[nodiscard]] Load load() const;
  [[nodiscard]] std::vector<Renewal> renewals() const;

  /// Returns true if a running program has written to standard error.
  [[nodiscard]] bool has_logs() const;

  /// Returns the new log output of the followed leases, as much as fits into one request.
  [[nodiscard]] std::vector<LogPart> logs(std::span<const FollowedLog> followed) const;

  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] std::size_t running() const;
  [[nodiscard]] bool has_finished() const;

 private:
  void enter(LeaseEntry& held, LeaseEntry::State state) VCP_REQUIRES(mutex_);
  /// The reason why a lease is handed back on arrival.
  struct Refusal {
    std::string reason;
    bool unfit = false;  ///< this node can never run it
  };
  [[nodiscard]] std::optional<Refusal> refusal_of(const Lease& lease) const VCP_REQUIRES(mutex_);
  void limit_output(LeaseEntry& held) const;
  void hand_back(const std::vector<LeaseEntryPtr>& leases) VCP_REQUIRES(mutex_);
  void end(const LeaseEntryPtr& held, RunStatus status, std::string detail, bool unfit = false)
      VCP_REQUIRES(mutex_);
  void keep_result(const LeaseEntryPtr& held, Report report) VCP_REQUIRES(mutex_);
  void keep_log(const LeaseEntryPtr& held, Report report) VCP_REQUIRES(mutex_);
  void release_states_of(const std::string& task_id) VCP_REQUIRES(mutex_);
  void discard(const LeaseEntryPtr& held) VCP_REQUIRES(mutex_);
  void drop_waiting(const LeaseEntryPtr& held) VCP_REQUIRES(mutex_);
  void drop_finished(Epoch epoch) VCP_REQUIRES(mutex_);
  [[nodiscard]] bool can_start() const VCP_REQUIRES(mutex_);

  const Bounds bounds_;
  mutable Mutex mutex_;
  std::condition_variable startable_;
  std::unordered_map<Epoch, LeaseEntryPtr> held_ VCP_GUARDED_BY(mutex_);
  std::deque<LeaseEntryPtr> waiting_ VCP_GUARDED_BY(mutex_);
  std::deque<LeaseEntryPtr> finished_ VCP_GUARDED_BY(mutex_);
  std::vector<LeaseEntryPtr> running_ VCP_GUARDED_BY(mutex_);
  std::size_t unstarted_ VCP_GUARDED_BY(mutex_) = 0;  // entries of `held_` that have not started
  std::size_t sent_ VCP_GUARDED_BY(mutex_) = 0;  // entries of `held_` whose results are in flight
  std::uint32_t paused_ VCP_GUARDED_BY(mutex_) = 0;  // entries of `held_` whose results are states
  std::uint64_t running_memory_mb_ VCP_GUARDED_BY(mutex_) = 0;
  std::uint64_t unsent_file_bytes_ VCP_GUARDED_BY(mutex_) = 0;
  std::size_t unsent_files_ VCP_GUARDED_BY(mutex_) = 0;  // entries of `held_` with `has_file`
  LeaseEntry::Clock::time_point last_file_at_ VCP_GUARDED_BY(mutex_);  // when that number last rose
  std::optional<Load::Seconds> per_task_ VCP_GUARDED_BY(mutex_);
  bool closed_ VCP_GUARDED_BY(mutex_) = false;
  bool shut_down_ VCP_GUARDED_BY(mutex_) = false;
};

}  // namespace vcp::node
