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
#include <utility>
#include <vector>

#include "engine/coordinator.hpp"
#include "records.hpp"
#include "vcp/base/async.hpp"
#include "vcp/fl/privacy.hpp"

namespace vcp::server {

struct FlOptions {
  std::size_t keep_models = 100;                ///< per job
  std::uint64_t keep_model_bytes = 4ULL << 30;  ///< per job; the newest model is always kept
  std::size_t threads = 2;                      ///< threads used to aggregate a round
};

/// A snapshot of a job.
struct FlJobView {
  std::shared_ptr<const FlJob> job;
  std::shared_ptr<const fl::PrivacyPlan> plan;  ///< null unless the job is private
  std::uint64_t accepted = 0;                   ///< updates in the open round
  bool closing = false;                         ///< whether the updates are being aggregated
  std::uint64_t commit = 0;                     ///< must be durable before this is shown

  /// Returns the ε spent by the end of `round`, or nothing if the job is not private.
  [[nodiscard]] std::optional<double> epsilon_after(std::uint64_t round) const;
};

/// Federated learning jobs: their settings, global models, rounds and updates.
///
/// Changes run as coordinator commands and become durable with its commits. Rounds are aggregated
/// on the pool. The next model, the round's record, the consumed updates and the privacy spent are
/// written in one commit, so even after a crash each update counts once and each round closes once.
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

  /// Returns the current state of the job's open round.
  [[nodiscard]] std::optional<FlRound> open_round(const FlJobId& id) const;

  /// Reads a closed round from the store. The round is available once FlJobView::commit is durable.
  [[nodiscard]] Result<std::optional<FlRound>> closed_round(const FlJobId& id,
                                                            std::uint64_t round) const;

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

  // --- Commands. Call these only from a coordinator command, with any files pinned.

  /// Creates a job. Fails with `no_space` if the owner has reached its job limit.
  [[nodiscard]] Result<FlJobView> create(Transaction& transaction, std::string owner, FlTerms terms,
                                         std::optional<fl::PrivacyPlan> plan);

  /// Sets the first global model and opens round 1.
  [[nodiscard]] Result<FlJobView> set_model(Transaction& transaction, const FlJobId& id,
                                            const StoredFile& model);

  /// Accepts a validated update. Returns true if an identical update was already accepted. An
  /// update from a node ends the node's lease, and is rejected if the node has none.
  [[nodiscard]] Result<bool> accept(Transaction& transaction, const FlJobId& id, FlUpdate update);

  [[nodiscard]] Result<FlJobView> pause(Transaction& transaction, const FlJobId& id);
  [[nodiscard]] Result<FlJobView> resume(Transaction& transaction, const FlJobId& id);

  /// Deletes the job with its models, updates, rounds and tokens.
  [[nodiscard]] Result<> erase(Transaction& transaction, const FlJobId& id);

  void follow_clock(Transaction& transaction, Duration by);

  /// Returns whether any unfinished job of this owner uses the module to train on nodes.
  [[nodiscard]] bool uses_module(const std::string& owner, const Digest& module) const;

 private:
  using UpdateKey = std::pair<std::uint64_t, std::string>;  // round, client

  struct Entry {
    std::shared_ptr<const FlJob> job;
    std::shared_ptr<const fl::PrivacyPlan> plan;
    std::map<UpdateKey, FlUpdate> updates;  // pending, or kept to detect duplicates
    std::uint64_t accepted = 0;             // number of pending updates
    bool closing = false;
    std::optional<Time> retry_at;  // when to retry a round that failed to close
    std::uint64_t commit = 0;
  };

  struct Closing;
  struct Aggregated;
  struct AdvanceJobs;
  struct FinishRound;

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

  [[nodiscard]] static FlJobView view(const Entry& entry);
  [[nodiscard]] static Result<> check(const Entry& entry, const UpdateKey& key);
  [[nodiscard]] Result<Entry*> entry_of(const FlJobId& id);

  // Record changes. These run on the writer with the lock held.
  static void put(Transaction& transaction, Entry& entry, FlJob job);
  static void put_update(Transaction& transaction, Entry& entry, FlUpdate update);
  static void announce(Transaction& transaction, const FlJob& job, std::uint64_t round,
                       std::string_view state, std::string metrics = {});

  // Rounds. These run on the writer with the lock held, except `aggregate`.
  static void open_next_round(Transaction& transaction, const Entry& entry, FlJob& job);
  void advance(Transaction& transaction, Entry& entry);
  void time_out(Transaction& transaction, Entry& entry);
  void start_closing(Transaction& transaction, Entry& entry);
  [[nodiscard]] Closing plan_closing(const Entry& entry);
  [[nodiscard]] static Result<Aggregated> aggregate(const fl::Round& round, Contents& contents,
                                                    Random& random, std::size_t threads);
  static void fail_closing(Transaction& transaction, Entry& entry, const Error& error);
  void publish(Transaction& transaction, Entry& entry, const Closing& closing,
               const Aggregated& aggregated);
  static void spend_updates(Transaction& transaction, Entry& entry, const Closing& closing);
  void drop_old_models(Transaction& transaction, Entry& entry, FlJob& job) const;
  void arm_timer(Time now);

  // Training on nodes. These run on the writer with the lock held.
  static void request_training(Transaction& transaction, const Entry& entry, FlJob& job);
  static void release_nodes(Transaction& transaction, FlJob& job,
                            std::uint64_t before = UINT64_MAX);
  [[nodiscard]] static bool end_training(Transaction& transaction, const FlJob& job,
                                         const NodeId& node, std::uint64_t round);

  // These run on the writer and acquire the lock.
  void advance(Transaction& transaction);
  void finish_closing(Transaction& transaction, const Closing& closing,
                      const Result<Aggregated>& aggregated);

  [[nodiscard]] Async<void> close(Closing closing);
  [[nodiscard]] Async<void> tick();

  Coordinator& coordinator_;
  const store::Backend& backend_;
  asio::io_context& io_;
  const FlOptions options_;

  mutable std::shared_mutex mutex_;  // only the writer locks it exclusively
  std::map<FlJobId, Entry> entries_;
  std::uint64_t updates_accepted_ = 0;
  std::uint64_t rounds_closed_ = 0;

  // --- Only for the writer.
  UuidSource ids_;
  asio::basic_waitable_timer<std::chrono::steady_clock,
                             asio::wait_traits<std::chrono::steady_clock>, Executor>
      timer_;
};

}  // namespace vcp::server
