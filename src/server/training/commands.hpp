// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "aggregation.hpp"
#include "engine/command.hpp"
#include "records/training/records.hpp"
#include "state/training/jobs.hpp"

namespace vcp::server {

/// Creates a job that waits for its first model. Fails with `no_space` if the owner has reached its
/// limit of jobs.
struct CreateFlJob {
  std::string owner;
  FlTerms terms;
  std::optional<fl::PrivacyPlan> plan = {};  ///< set only for a private job

  [[nodiscard]] Result<FlJobView> run(Transaction& transaction);
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<CreateFlJob>);

/// Sets the first global model and opens round 1.
struct SetFlModel {
  FlJobId id;
  StoredFile model;  ///< must be pinned
  std::uint64_t parameters = 0;
  std::vector<std::string> warnings = {};

  [[nodiscard]] Result<FlJobView> run(Transaction& transaction) const;
};

/// Accepts a validated update, unless an identical one was accepted already. An update from a node
/// ends the node's lease, and is rejected if the node has none.
struct AcceptFlUpdate {
  FlJobId id;
  FlUpdate update;  ///< its file must be pinned
  double record_epsilon = 0;

  [[nodiscard]] Result<Stored<FlUpdate>> run(Transaction& transaction) const;
  [[nodiscard]] bool replay(Transaction& transaction, const OriginalResponse& original) const;
};
static_assert(HandlesReplay<AcceptFlUpdate>);

/// Records that a client is available for `term`, or that it has left if `term` is zero.
struct AnnounceFlClient {
  FlJobId id;
  std::string client;
  Duration term;

  [[nodiscard]] Result<FlInstructions> run(Transaction& transaction) const;
};

/// Stores a client's evaluation of the model that a closed round produced.
struct PutFlEvaluation {
  FlJobId id;
  std::uint64_t round;
  FlEvaluation evaluation;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Stops accepting updates, and cancels the job's training tasks.
struct PauseFlJob {
  FlJobId id;

  [[nodiscard]] Result<FlJobView> run(Transaction& transaction) const;
};

/// Continues the open round of a paused job, with a new deadline.
struct ResumeFlJob {
  FlJobId id;

  [[nodiscard]] Result<FlJobView> run(Transaction& transaction) const;
};

/// Completes a job before its last round, and keeps its models.
struct StopFlJob {
  FlJobId id;

  [[nodiscard]] Result<FlJobView> run(Transaction& transaction) const;
};

/// Raises a job's total number of rounds, and continues the job if it has completed. Fails with
/// `conflict` if the privacy budget does not cover the rounds, or a secure sum would be repeated.
struct ExtendFlJob {
  FlJobId id;
  std::uint64_t rounds;

  [[nodiscard]] Result<FlJobView> run(Transaction& transaction) const;
};

/// Deletes a job with its models, updates, rounds and tokens.
struct DeleteFlJob {
  FlJobId id;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

}  // namespace vcp::server
