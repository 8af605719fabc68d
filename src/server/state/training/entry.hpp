// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "records/training/records.hpp"
#include "roster.hpp"
#include "transcript.hpp"
#include "vcp/fl/privacy.hpp"

namespace vcp::server {

struct FlKeptRound;

/// A snapshot of a job.
struct FlJobView {
  std::shared_ptr<const FlJob> job;
  std::shared_ptr<const fl::PrivacyPlan> plan;  ///< null unless the job is private
  std::uint64_t accepted = 0;                   ///< updates in the open round
  bool closing = false;                         ///< whether the updates are being aggregated
  std::uint64_t commit = 0;                     ///< must be durable before this is shown
  FlRoster::Names awaited = {};                 ///< set only by FlJobs::add_awaited()
  FlRoster::Names lost_evaluators = {};         ///< likewise

  /// Returns the ε spent by the end of `round`, or nothing if the job is not private.
  [[nodiscard]] std::optional<double> epsilon_after(std::uint64_t round) const;
};

/// The work that a job has for a client that has announced itself.
struct FlInstructions {
  std::shared_ptr<const FlJob> job;
  bool train = false;
  std::optional<std::uint64_t> evaluate = {};  ///< the round whose result it should evaluate
};

/// A secure job's request for a client's next message.
struct SecurePrompt {
  std::shared_ptr<const FlJob> job = {};
  bool awaited = false;
  std::vector<SecureMessage> messages = {};  ///< those that the client needs in order to answer
  std::uint64_t commit = 0;                  ///< must be durable before this is shown
};

/// The maximum number of awaited clients that a job names.
inline constexpr std::size_t kMaxFlAwaited = 100;

/// Everything that the server holds in memory about one job.
struct FlJobEntry {
  using UpdateKey = std::pair<std::uint64_t, std::string>;  ///< the round and the client

  std::shared_ptr<const FlJob> job;
  std::shared_ptr<const fl::PrivacyPlan> plan;  ///< null unless the job is private
  std::map<UpdateKey, FlUpdate> updates;        ///< pending, or kept to detect duplicates
  std::uint64_t accepted = 0;                   ///< the number of pending updates
  bool closing = false;                         ///< whether the updates are being aggregated
  std::optional<Time> retry_at;                 ///< when to retry a round that failed to close
  std::uint64_t commit = 0;                     ///< the commit of the last change
  FlRoster roster;
  std::map<std::uint64_t, std::shared_ptr<const FlKeptRound>> kept;  ///< by round
  SecureTranscript transcript;
  Time patient_until = {};  ///< after an outage, no deadline falls before this

  [[nodiscard]] FlJobView view() const;

  /// Returns the updates that have not been aggregated yet.
  [[nodiscard]] std::vector<const FlUpdate*> pending() const;

  /// Returns when the open round or an announcement next needs attention, or Time::max() if never.
  [[nodiscard]] Time deadline() const;

  /// Returns whether an announcement has run out, the open round has reached its target or its
  /// deadline and may be closed now, or the job lacks attendance.
  [[nodiscard]] bool is_due(Time now) const;

  /// Returns whether a job that waits for clients should be stored again. After a crash, all the
  /// time since it was stored counts as an outage, so this bounds what a round gains by a crash.
  [[nodiscard]] bool lacks_attendance(Time now) const;

  /// Fails with `conflict` unless the job has started and has not completed.
  [[nodiscard]] Result<> check_under_way() const;

  /// Checks whether a new update that was trained in `round` can be accepted.
  [[nodiscard]] Result<> check_accepts(std::uint64_t round) const;

  /// Also checks that the draw has not passed over this client.
  [[nodiscard]] Result<> check_accepts(std::uint64_t round, const std::string& client) const;

  /// Returns the instructions for a client that is on the roster.
  [[nodiscard]] FlInstructions instruct(const std::string& client) const;

  /// Returns the clients that were asked to train and have not sent an update. If those cannot fill
  /// the round, adds the others on the roster or in `token_holders`. A private job names nobody.
  [[nodiscard]] FlRoster::Names awaited(const FlRoster::Names& token_holders) const;

  /// Returns the first clients that evaluated the best model but none of the last three, so that
  /// later models cannot be compared with it.
  [[nodiscard]] FlRoster::Names lost_evaluators() const;
};

/// Returns the record of a round made up of these updates. For a private job, it omits individual
/// clients and their metrics.
[[nodiscard]] FlRound summarize(const FlJob& job, std::span<const FlUpdate* const> updates);

}  // namespace vcp::server
