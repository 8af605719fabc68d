// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <stop_token>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "disk_cache.hpp"
#include "live_log.hpp"
#include "look_ahead.hpp"
#include "vcp/agent/lease.hpp"

namespace vcp::agent {

/// A lease on its way through the node.
struct Held {
  using Clock = std::chrono::steady_clock;

  enum class State : std::uint8_t { fetching, waiting, running, finished };

  Lease lease;
  std::unordered_map<Digest, std::shared_ptr<const CachedFile>> files;  ///< what it refers to
  std::vector<Digest> lacking;  ///< what is not in `files` yet, the next to fetch last
  std::stop_source stop;
  LiveLog log;  ///< so far

  // The ledger's.
  State state = State::fetching;
  Clock::time_point since;      ///< when it came into this state
  Clock::duration prepared{0};  ///< of a run: how long what it needs was being made ready
  std::optional<Clock::time_point> prepares_since;  ///< it is being made ready now
  bool hand_back = false;                           ///< asked to stop by this node
  bool output_cut = false;                          ///< it may write less here than its task allows
  std::uint64_t file_bytes = 0;                     ///< of its result, which takes a while to send
  bool discarded = false;        ///< no longer this node's: its result is not worth a second try
  std::optional<Report> report;  ///< once finished, until taken
};

using HeldPtr = std::shared_ptr<Held>;

/// What the node has on its hands: every lease from its coming until its result is settled. Takes
/// what is ready in the order of its coming, as memory allows. Any thread.
class Ledger {
 public:
  struct Bounds {
    std::uint32_t slots = 1;
    std::uint32_t threads = 1;
    std::uint64_t memory_mb = 0;            ///< of all tasks that run at once
    std::uint64_t file_bytes = UINT64_MAX;  ///< of all tasks that run at once, and as many unsent
  };

  explicit Ledger(Bounds bounds) : bounds_(bounds) {}

  /// A new lease, whose content is still to be fetched. Handed back at once if it can never run
  /// here, asks for more than a node gives, or the ledger is closed; null then. The coordinator's
  /// numbers are not believed: what would take more than the owner gives is cut to that.
  [[nodiscard]] HeldPtr accept(Lease lease);

  /// Its content is here: it may run.
  void ready(const HeldPtr& held);

  /// Ends a lease that has not begun to run.
  void abandon(const HeldPtr& held, Status status, std::string detail);

  /// Hands back a lease that can never run here.
  void refuse(const HeldPtr& held, std::string detail);

  /// The next lease to run, after a wait; null once shut down.
  [[nodiscard]] HeldPtr take();

  /// While a lease that was taken is prepared, its time does not run.
  void set_preparing(Held& held, bool preparing);

  /// A lease that was taken has run; `thread_time` is how long it kept its thread. Whether there
  /// was no finished one before: only then need the reporter be woken.
  bool finish(const HeldPtr& held, Report report, Load::Seconds thread_time);

  /// Finished reports, of at most about `max_bytes` together but at least one if there is any.
  [[nodiscard]] std::vector<Report> take_finished(std::size_t max_count, std::size_t max_bytes);

  /// Results that were taken and could not be handed in: behind the others, since one may be what
  /// keeps the rest. What was cancelled meanwhile is dropped.
  void give_back(std::vector<Report> reports);

  /// The coordinator has taken note of a result, or will never.
  void settle(Epoch epoch);

  /// No longer this node's.
  void cancel(Epoch epoch);
  void cancel_all();

  /// Hands back everything that has not begun to run.
  void hand_back_not_begun();

  /// Hands back what could have begun before then, had a thread been free.
  void hand_back_ready_before(Held::Clock::time_point time);

  /// Stops everything that runs, to be handed back.
  void hand_back_running();

  /// Takes no more leases.
  void close();

  /// Wakes all takers for good.
  void shut_down();

  [[nodiscard]] Load load() const;
  [[nodiscard]] std::vector<Renewal> renewals() const;

  /// Whether a program runs that has written to standard error.
  [[nodiscard]] bool has_logs() const;

  /// What the programs of these leases wrote next, as far as it fits into one request.
  [[nodiscard]] std::vector<LogPart> logs(std::span<const FollowedLog> followed) const;

  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] std::size_t running() const;
  [[nodiscard]] bool has_finished() const;

 private:
  void enter(Held& held, Held::State state);
  /// Why a lease is handed back at once.
  struct Refusal {
    std::string reason;
    bool unfit = false;  ///< this node can never run it
  };
  [[nodiscard]] std::optional<Refusal> refusal_of(const Lease& lease) const;
  void bound_output(Held& held) const;
  void hand_back(const std::vector<HeldPtr>& leases);
  void end(const HeldPtr& held, Status status, std::string detail, bool unfit = false);
  void discard(const HeldPtr& held);
  void drop_waiting(const HeldPtr& held);
  void drop_finished(Epoch epoch);
  [[nodiscard]] bool can_start() const;
  [[nodiscard]] std::uint64_t file_bytes_each() const {
    return bounds_.file_bytes / bounds_.threads;
  }

  const Bounds bounds_;
  mutable std::mutex mutex_;
  std::condition_variable startable_;
  std::unordered_map<Epoch, HeldPtr> held_;
  std::deque<HeldPtr> waiting_;
  std::deque<HeldPtr> finished_;
  std::vector<HeldPtr> running_;
  std::size_t not_begun_ = 0;  // of `held_`
  std::size_t sent_ = 0;       // likewise
  std::uint64_t running_memory_mb_ = 0;
  std::uint64_t unsent_file_bytes_ = 0;
  std::optional<Load::Seconds> per_task_;
  bool closed_ = false;
  bool shut_down_ = false;
};

}  // namespace vcp::agent
