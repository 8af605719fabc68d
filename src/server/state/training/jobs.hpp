// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "engine/coordinator.hpp"
#include "entry.hpp"
#include "vcp/base/async.hpp"

namespace vcp::server {

struct FlAggregation;

struct FlOptions {
  std::size_t keep_models = 100;                ///< per job
  std::uint64_t keep_model_bytes = 4ULL << 30;  ///< per job; the newest model is always kept
  std::size_t threads = 2;                      ///< threads used to aggregate a round
};

/// Federated learning jobs: their settings, global models, rounds and updates.
///
/// Only commands change jobs, through an FlJobEditor. This class sends two commands itself: when a
/// round's deadline passes, and when the pool has aggregated a round. The next model, the round's
/// record, the consumed updates and the privacy spent are written in one commit, so even after a
/// crash each update counts once and each round closes once.
class FlJobs {
 public:
  /// Loads all jobs from the store and resumes them.
  /// `coordinator`, `backend` and `io` must outlive the object.
  [[nodiscard]] static Result<std::unique_ptr<FlJobs>> open(Coordinator& coordinator,
                                                            const store::Backend& backend,
                                                            asio::io_context& io,
                                                            FlOptions options);

  // --- Reading. Thread-safe.

  [[nodiscard]] std::optional<FlJobView> find(const FlJobId& id) const;

  /// Returns up to `limit` matching jobs created before `before`, newest first.
  [[nodiscard]] std::vector<FlJobView> list(const std::optional<std::string>& owner,
                                            std::optional<FlState> state,
                                            const std::optional<FlJobId>& before,
                                            std::size_t limit) const;

  [[nodiscard]] std::uint64_t count(const std::string& owner) const;

  /// Returns the current state of the job's open round.
  [[nodiscard]] std::optional<FlRound> open_round(const FlJobId& id) const;

  /// Reads a closed round from the store. The round is available once FlJobView::commit is durable.
  [[nodiscard]] Result<std::optional<FlRound>> closed_round(const FlJobId& id,
                                                            std::uint64_t round) const;

  /// Reads the evaluations of a round from the store, sorted by client.
  [[nodiscard]] Result<std::vector<FlEvaluation>> evaluations(const FlJobId& id,
                                                              std::uint64_t round) const;

  /// Returns up to `limit` of the job's clients by name, beginning at `first`.
  [[nodiscard]] std::map<std::string, FlSite> sites(const FlJobId& id, const std::string& first,
                                                    std::size_t limit) const;

  /// Adds the awaited clients to a snapshot, unless its round has closed, and updates its commit.
  void add_awaited(FlJobView& view, const FlRoster::Names& token_holders) const;

  /// Returns the inputs of a closed round, or null if the job does not keep them.
  [[nodiscard]] std::shared_ptr<const FlKeptRound> kept_round(const FlJobId& id,
                                                              std::uint64_t round) const;

  /// Returns what a secure job that has started wants from a client.
  [[nodiscard]] Result<SecurePrompt> prompt(const FlJobId& id, const std::string& client) const;

  /// Succeeds if this client's update for this round would be accepted now, or already has been.
  /// Otherwise fails with `conflict` and the reason.
  [[nodiscard]] Result<> may_send(const FlJobId& id, std::uint64_t round,
                                  const std::string& client) const;

  struct Statistics {
    std::map<FlState, std::uint64_t> jobs;
    std::uint64_t updates_accepted = 0;  ///< since startup
    std::uint64_t rounds_closed = 0;     ///< since startup
  };
  [[nodiscard]] Statistics statistics() const;

  /// Returns whether any unfinished job of the module's owner uses it to train on nodes. The
  /// jobs of all owners count for a published module.
  [[nodiscard]] bool uses_module(const Module& module) const;

  // --- Only for the writer.

  /// Returns the ids of the jobs that are due; see FlJobEntry::is_due().
  [[nodiscard]] std::vector<FlJobId> due_jobs(Time now) const;

  /// Sets the timer to wake the writer at the earliest deadline of any job.
  void arm_timer(Time now);

  /// Shifts deadlines after a clock adjustment, so that rounds keep their duration.
  void follow_clock(Transaction& transaction, Duration by);

 private:
  friend class FlJobEditor;

  FlJobs(Coordinator& coordinator, const store::Backend& backend, asio::io_context& io,
         FlOptions options)
      : coordinator_(coordinator),
        backend_(backend),
        io_(io),
        options_(options),
        ids_(coordinator.random()),
        timer_(io.get_executor()) {}

  [[nodiscard]] Result<> load();
  [[nodiscard]] Result<> restore(FlJob job);
  [[nodiscard]] Result<> restore(const FlJobId& id, FlUpdate update);

  void start_aggregation(const FlJobEntry& entry);
  [[nodiscard]] Async<void> close_round(FlAggregation aggregation);
  [[nodiscard]] Async<void> tick();

  Coordinator& coordinator_;
  const store::Backend& backend_;
  asio::io_context& io_;
  const FlOptions options_;

  mutable std::shared_mutex mutex_;  // only the writer makes changes, so it reads without this
  std::map<FlJobId, FlJobEntry> entries_;
  std::uint64_t updates_accepted_ = 0;
  std::uint64_t rounds_closed_ = 0;

  // --- Only for the writer.
  UuidSource ids_;
  asio::basic_waitable_timer<std::chrono::steady_clock,
                             asio::wait_traits<std::chrono::steady_clock>, Executor>
      timer_;
};

}  // namespace vcp::server
