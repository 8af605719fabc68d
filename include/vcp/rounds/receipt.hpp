// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/fl/record_privacy.hpp"
#include "vcp/fl/round.hpp"

/// The receipts of federated learning rounds, which the coordinator writes and an auditor reads.
/// docs/reference/receipts.md has the format.
namespace vcp::rounds {

/// The settings that turn a round's updates into the next model.
struct Rule {
  fl::Strategy strategy = {};
  fl::TensorRoles tensors = {};
  double variance_floor = 0;
  std::optional<double> unit = {};         ///< the value of the integer 1, in a secure job
  std::optional<std::uint64_t> bits = {};  ///< of a masked value, if more than 32
};

template <class Visitor>
void describe(Visitor& visit, Is<Rule> auto& r) {
  visit(r.strategy, {.name = "strategy", .required = true});
  visit(r.tensors, {.name = "tensors"});
  visit(r.variance_floor, {.name = "variance_floor"});
  visit(r.unit, {.name = "unit"});
  visit(r.bits, {.name = "bits"});
}

/// The noise of a private round, and the budget that is spent once the round has closed.
struct PrivacySpent {
  fl::Mechanism mechanism = fl::Mechanism::gaussian;
  double clip = 0;
  double noise_multiplier = 0;
  double epsilon_spent = 0;
  std::optional<double> delta = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<PrivacySpent> auto& r) {
  visit(r.mechanism, {.name = "mechanism"});
  visit(r.clip, {.name = "clip"});
  visit(r.noise_multiplier, {.name = "noise_multiplier"});
  visit(r.epsilon_spent, {.name = "epsilon_spent"});
  visit(r.delta, {.name = "delta"});
}

/// The privacy that a job asks for each record, and the most that a client says it has spent.
struct RecordPrivacyClaim {
  fl::RecordPrivacy asked = {};
  double epsilon_claimed = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<RecordPrivacyClaim> auto& r) {
  describe(visit, r.asked);
  visit(r.epsilon_claimed, {.name = "epsilon_claimed"});
}

/// The files that one round passes on to the next.
struct TrainingState {
  Digest model = {};
  std::optional<Digest> optimizer = {};

  friend bool operator==(const TrainingState&, const TrainingState&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TrainingState> auto& r) {
  visit(r.model, {.name = "model", .required = true});
  visit(r.optimizer, {.name = "optimizer"});
}

/// Canonical JSON has no fractions here, so `rule` and `privacy` are strings that hold JSON.
struct Receipt {
  std::uint32_t version = 1;
  FlJobId job = {};
  std::uint64_t round = 0;
  Time closed_at = {};
  std::string salt = {};
  std::optional<Digest> previous = {};  ///< the receipt of the round before
  TrainingState before = {};
  TrainingState after = {};
  std::vector<std::string> updates = {};  ///< commitments, sorted so that the order names nobody
  std::string rule = {};                  ///< a Rule
  std::string privacy = {};               ///< a PrivacySpent, if the job is private
  std::optional<Digest> charter = {};     ///< set in a secure job
  std::optional<std::uint64_t> attempt = {};  ///< the one that was unmasked, in a secure job
  std::optional<Digest> unmasking = {};       ///< the hash of Opening::unmasking, in a secure job
  std::string record_privacy = {};            ///< a RecordPrivacyClaim, if the job asks for that

  [[nodiscard]] bool has_secret_noise() const { return !privacy.empty() && !unmasking; }
};

template <class Visitor>
void describe(Visitor& visit, Is<Receipt> auto& r) {
  visit(r.version, {.name = "round_receipt", .least = 1, .greatest = 1, .required = true});
  visit(r.job, {.name = "job_id", .required = true});
  visit(r.round, {.name = "round", .least = 1, .greatest = 1e15, .required = true});
  visit(r.closed_at, {.name = "closed_at", .required = true});
  visit(r.salt, {.name = "salt", .required = true});
  visit(r.previous, {.name = "previous"});
  visit(r.before, {.name = "before", .required = true});
  visit(r.after, {.name = "after", .required = true});
  visit(r.updates, {.name = "updates", .required = true});
  visit(r.rule, {.name = "rule", .required = true});
  visit(r.privacy, {.name = "privacy"});
  visit(r.charter, {.name = "charter"});
  visit(r.attempt, {.name = "attempt", .greatest = 1e15});
  visit(r.unmasking, {.name = "unmasking"});
  visit(r.record_privacy, {.name = "record_privacy"});
}

/// Everything about an update that influences the next model, with the salt that hides it.
struct CountedUpdate {
  std::string salt = {};
  std::string client = {};
  std::uint64_t round = 0;
  Digest model = {};
  Digest file = {};
  std::uint64_t num_samples = 1;
  fl::Kind kind = fl::Kind::weights;
};

template <class Visitor>
void describe(Visitor& visit, Is<CountedUpdate> auto& r) {
  visit(r.salt, {.name = "salt", .text = Text::one_line, .required = true});
  visit(r.client, {.name = "client_id", .text = Text::one_line, .required = true});
  visit(r.round, {.name = "round", .help = "The round that it was sent for.", .required = true});
  visit(r.model, {.name = "model", .help = "The model of that round.", .required = true});
  visit(r.file, {.name = "sha256", .required = true});
  visit(r.num_samples, {.name = "num_samples", .required = true});
  visit(r.kind, {.name = "kind", .required = true});
}

/// The values behind the hashes in a receipt.
struct Opening {
  std::vector<CountedUpdate> updates = {};
  std::string unmasking = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Opening> auto& r) {
  visit(r.updates, {.name = "updates", .required = true});
  visit(r.unmasking,
        {.name = "unmasking", .help = "In a secure job, the opened secrets as JSON text."});
}

/// Returns the salted hashes that stand for the updates in a receipt.
[[nodiscard]] std::vector<std::string> commit_to(const std::vector<CountedUpdate>& updates);

/// Returns the receipt as canonical JSON, whose SHA-256 is its id and its entry in the log.
[[nodiscard]] std::string render(const Receipt& receipt);

// These fail with `malformed` or `invalid`.
[[nodiscard]] Result<Receipt> parse_receipt(std::string_view text);
[[nodiscard]] Result<Opening> parse_opening(std::string_view text);

}  // namespace vcp::rounds
