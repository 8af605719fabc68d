// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "entry.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Federated learning jobs: their settings, global models, rounds and updates. Only commands change
/// them, through an FlJobEditor.
class FlJobs {
 public:
  explicit FlJobs(const store::Backend& backend) : backend_(backend) {}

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

  /// Adds the awaited and the lost clients to a snapshot, unless its round has closed, and updates
  /// its commit. Clients may not see their names.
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

  /// Replaces all jobs with the stored ones.
  [[nodiscard]] Result<> load(Time now);

  /// Returns the ids of all jobs, oldest first.
  [[nodiscard]] std::vector<FlJobId> ids() const;

  /// Returns the ids of the jobs that are due; see FlJobEntry::is_due().
  [[nodiscard]] std::vector<FlJobId> due_jobs(Time now) const;

  /// Returns the earliest deadline of any job, or Time::max() if there is none.
  [[nodiscard]] Time next_deadline() const;

 private:
  friend class FlJobEditor;

  void index(const FlJob& job) VCP_REQUIRES(mutex_);
  void unindex(const FlJob& job) VCP_REQUIRES(mutex_);

  const store::Backend& backend_;

  mutable SharedMutex mutex_;
  std::map<FlJobId, FlJobEntry> entries_ VCP_GUARDED_BY(mutex_);
  /// The jobs of each owner, and under no owner those of all.
  std::map<std::optional<std::string>, std::set<FlJobId>> ids_ VCP_GUARDED_BY(mutex_);
  std::uint64_t updates_accepted_ VCP_GUARDED_BY(mutex_) = 0;
  std::uint64_t rounds_closed_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::server
