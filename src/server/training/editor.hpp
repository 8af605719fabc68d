// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "aggregation.hpp"
#include "engine/command.hpp"
#include "on_commit.hpp"
#include "state/training/entry.hpp"
#include "state/training/jobs.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// Gives a command exclusive access to one job, and takes the job through its rounds. Readers of
/// any job wait until the editor is destroyed, so a command must not read through FlJobs meanwhile.
class FlJobEditor {
 public:
  /// Fails with `not_found` if there is no such job.
  [[nodiscard]] static Result<FlJobEditor> open(Transaction& transaction, const FlJobId& id);

  /// Adds a job under a new id.
  [[nodiscard]] static FlJobView create(Transaction& transaction, FlJob job,
                                        std::optional<fl::PrivacyPlan> plan);

  [[nodiscard]] const FlJobEntry& entry() const { return entry_; }

  /// Opens round 1, which trains from `model`.
  void start(const StoredFile& model, const std::vector<std::string>& warnings);

  /// Writes a secure job's charter, and opens round 1.
  void start_secure(const StoredFile& model, const std::vector<std::string>& warnings,
                    std::uint64_t upload_bytes);

  /// Adds a checked message to a secure job's current step, with its masked update if it has one.
  void add_message(const SecureMessage& message, const std::optional<StoredFile>& file);

  /// Adds an update to the open round, which closes if that was the last one it wanted.
  void add_update(FlUpdate update);

  /// Notes what a client claims to have spent on each record. It stays spent even if the update
  /// never counts.
  void note_claim(double record_epsilon);

  /// Starts or renews a client's announcement, or ends it if `term` is zero.
  void announce_client(const std::string& client, Duration term);

  /// Stores a client's evaluation of a closed round, replacing any earlier one. A job that keeps
  /// its best model must get each evaluation only once, and may then complete.
  void add_evaluation(std::uint64_t round, const FlEvaluation& evaluation);

  /// Closes the round if it has all its updates, or handles its timeout if that has passed.
  /// Then draws clients for the free places, including those of clients that have gone silent.
  void advance();

  /// Records the next model and opens the next round. If aggregation failed, retries later or
  /// pauses the job.
  void finish_round(const FlAggregation& aggregation, const Result<FlAggregated>& aggregated);

  void pause(std::string reason);
  void resume();

  /// Ends the job with its newest model. The open round's updates are kept in case it is extended,
  /// unless it is a secure job that goes on to evaluate that model.
  void complete(std::string reason);

  /// Sets the total number of rounds, and continues a completed job that then has rounds left.
  void extend(std::uint64_t rounds, std::optional<fl::PrivacyPlan> plan);

  /// Shifts the deadline after a clock adjustment, so that the round keeps its duration.
  void follow_clock(Duration by);

  /// Gives the clients back the time for which the coordinator was away, and time to return.
  void make_up_for(Duration outage);

  /// Does that for a job that was just loaded. If the store has gone back in time, a private job
  /// gets a warning and pauses.
  void take_up(bool is_rewound);

  /// Deletes the job with its models, updates and rounds. The editor must not be used afterwards.
  void erase();

 private:
  FlJobEditor(Transaction& transaction, FlJobEntry& entry);

  /// Tells Clang that `lock_` is held, because it cannot follow a lock that is a member.
  void check_locked() const VCP_ASSERTS_HELD(jobs_.mutex_) { VCP_CHECK(lock_.owns_lock()); }

  void open_next_round();
  void start_receipts();
  void restart_timeout();
  void advance_round();
  void time_out();
  void start_closing();
  void publish(const FlAggregation& aggregation, const FlAggregated& aggregated);
  void spend_updates(const FlAggregation& aggregation);
  void drop_old_models();

  // These are in sites.cpp.
  void draw_cohort();
  void save_sites();
  void erase_sites();

  // This is in outages.cpp.
  void doubt_budget();

  // These are in choice.cpp.
  /// Adds the mean of further clients to the score of the model that `round` produced.
  void add_score(std::uint64_t round, const Digest& coverage, std::uint64_t clients,
                 std::uint64_t samples, double value);
  void choose_model(const FlModel& scored);
  void complete_on_plateau();

  // These are in secure/steps.cpp.
  void advance_step();
  void finish_step();
  void time_out_step();
  void discard_uploads();
  void begin_attempt();
  void close_attempt(const fl::SecureTotals& totals, FlRound& round);
  void begin_evaluating();
  void continue_secure();
  void finish_evaluating(const Result<fl::SecureTotals>& totals);
  void save_evaluation(const fl::SecureTotals& totals);
  void erase_transcript();
  void erase_secure_records();

  void save();
  void write_record();  ///< like `save`, but leaves `updated_at` alone
  void save(FlUpdate update);
  void announce(std::uint64_t round, std::string_view state, std::string metrics = {});

  Transaction& transaction_;
  FlJobs& jobs_;
  FlRounds& rounds_;
  std::unique_lock<SharedMutex> lock_;
  FlJobEntry& entry_;
  FlJob job_;  // a working copy, which `save` stores and publishes
};

}  // namespace vcp::server
