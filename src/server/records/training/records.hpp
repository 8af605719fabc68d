// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "models.hpp"
#include "records/records.hpp"
#include "secure.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/fl/privacy.hpp"
#include "vcp/fl/record_privacy.hpp"
#include "vcp/fl/round.hpp"
#include "vcp/fl/strategy.hpp"

/// The records of federated learning jobs. They are stored in the same format as other records.
namespace vcp::server {

/// Metrics reported by clients, keyed by name, such as "loss" or "accuracy".
using FlMetrics = std::map<std::string, double>;

/// The number of clients behind each mean. A metric is missing if that is not known.
using FlCounts = std::map<std::string, std::uint64_t>;

enum class FlState : std::uint8_t {
  waiting,    ///< the first global model has not been uploaded
  running,    ///< a round is open
  paused,     ///< paused on request, or because a round could not close
  completed,  ///< all rounds are done, the privacy budget is spent, or it was stopped
};

[[nodiscard]] std::span<const std::string_view> names_of(FlState);
[[nodiscard]] std::string_view to_string(FlState state);

/// The program with which mesh nodes train, for jobs that do not rely solely on external clients.
struct FlTrainer {
  Digest module;
  std::string config = "{}";                 ///< the module's argument, as verbatim JSON
  model::WantedLabels labels = {};           ///< same meaning as for a task
  model::Limits limits{.memory_mb = 1'024};  ///< the output limit is set by the job
  std::vector<std::string> features = {};    ///< node features that the module's imports need

  friend bool operator==(const FlTrainer&, const FlTrainer&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlTrainer> auto& r) {
  visit(r.module, {.name = "module_id", .required = true});
  visit(r.config, {.name = "config",
                   .help = "The module's argument: any JSON of up to 64 KiB. Default: {}.",
                   .greatest = 64 * 1'024,
                   .text = Text::json});
  visit(r.labels, model::kWantedLabels);
  visit(r.limits,
        {.name = "limits",
         .help = "By default, 1024 MiB of memory. The output may be as large as an update.",
         .schema = "TaskLimits"});
  visit(r.features, {.since = 5});
}

/// The maximum number of clients per round. Closing a round opens one file per client.
inline constexpr std::uint64_t kMaxFlClients = 10'000;

inline constexpr std::uint64_t kMaxFlRounds = 100'000;

/// How the clients of a round are chosen.
enum class FlSampling : std::uint8_t {
  first,   ///< all clients train, and the first updates count
  random,  ///< a cohort is drawn from the clients that have announced themselves
};

[[nodiscard]] std::span<const std::string_view> names_of(FlSampling);

/// The maximum size of a job's settings for clients, with all their changes.
inline constexpr std::size_t kMaxFlConfigBytes = 64 << 10;

/// A change to the settings that a job gives its clients.
struct FlConfigChange {
  std::uint64_t from_round = 1;
  std::string config = "{}";
};

template <class Visitor>
void describe(Visitor& visit, Is<FlConfigChange> auto& r) {
  visit(r.from_round,
        {.name = "from_round", .least = 1, .greatest = kMaxFlRounds, .required = true});
  visit(r.config, {.name = "config",
                   .help = "An object whose members replace those of the same name.",
                   .greatest = kMaxFlConfigBytes,
                   .text = Text::json,
                   .required = true});
}

/// The settings of a job.
struct FlTerms {
  std::string name = {};
  std::uint64_t rounds = 1;
  fl::Strategy strategy = {};  ///< as returned by validate_strategy()
  std::uint64_t min_clients = 1;
  std::uint64_t target_clients = 1;
  std::uint64_t round_timeout_ms = 0;
  std::optional<std::uint64_t> max_samples = {};  ///< per client
  std::uint64_t max_update_bytes = 0;
  std::optional<fl::Privacy> privacy = {};
  std::optional<FlTrainer> trainer = {};
  FlSampling sampling = FlSampling::first;
  fl::TensorRoles tensors = {};
  std::string config = "{}";                         ///< a JSON object for the clients
  std::vector<FlConfigChange> config_schedule = {};  ///< sorted by round
  bool keep_updates = false;
  std::optional<SecureTerms> secure = {};
  std::optional<fl::RecordPrivacy> record_privacy = {};
  std::optional<FlKeepBest> keep_best = {};

  /// Returns the clients' settings for a round, as a JSON object.
  [[nodiscard]] std::string config_of(std::uint64_t round) const;

  /// Returns whether the job records the metrics that single clients report.
  [[nodiscard]] bool takes_metrics() const { return !privacy && !record_privacy && !secure; }

  [[nodiscard]] fl::NoiseSource noise_source() const {
    return secure ? fl::NoiseSource::clients : fl::NoiseSource::coordinator;
  }

  /// Returns the number of updates that closes a round immediately.
  [[nodiscard]] std::uint64_t target() const;

  /// Returns the number of updates that a round needs in order to close at its timeout.
  [[nodiscard]] std::uint64_t least() const;

  /// Returns whether the job accepts updates trained from a model older than the newest.
  [[nodiscard]] bool accepts_stale_updates() const;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlTerms> auto& r) {
  visit(r.name, {.name = "name", .least = 1, .greatest = 256, .required = true});
  visit(r.rounds, {.name = "rounds", .least = 1, .greatest = kMaxFlRounds, .required = true});
  visit(r.strategy, {.name = "strategy", .required = true, .schema = "FlStrategy"});
  visit(r.min_clients, {.name = "min_clients",
                        .help = "How many updates a round needs to close.",
                        .least = 1,
                        .greatest = kMaxFlClients,
                        .required = true});
  visit(r.target_clients, {.name = "target_clients",
                           .help = "A round closes as soon as it has this many updates. Default: "
                                   "`min_clients`. For `fedbuff`, this is `buffer_size`.",
                           .least = 1,
                           .greatest = kMaxFlClients});
  visit(r.round_timeout_ms);
  visit(r.max_samples, {.name = "max_samples_per_client",
                        .help = "Updates with more samples are rejected with 422.",
                        .least = 1,
                        .greatest = fl::kMaxSamples});
  visit(r.max_update_bytes,
        {.name = "max_update_bytes",
         .help = "Larger updates are rejected with 413. Default: the server's limit.",
         .least = 1});
  visit(r.privacy, {.name = "privacy", .schema = "FlPrivacy"});
  visit(r.trainer, {.name = "client", .schema = "FlTrainer"});
  visit(r.sampling, {.name = "sampling",
                     .help = "With `random`, each round's cohort is drawn from the clients that "
                             "have announced themselves. With `first`, the default, the first "
                             "updates count. `fedbuff` always uses `first`.",
                     .since = 5});
  visit(r.tensors, {.name = "tensors", .since = 5, .schema = "FlTensors"});
  visit(
      r.config,
      {.name = "config",
       .help =
           "An object with settings for the clients. Modules on nodes get `client.config` instead.",
       .greatest = kMaxFlConfigBytes,
       .text = Text::json,
       .since = 5});
  visit(r.config_schedule, {.name = "config_schedule",
                            .help = "Changes to `config`, in the order of their rounds.",
                            .count = 1'000,
                            .since = 5});
  visit(r.secure, {.name = "secure", .since = 5, .schema = "FlSecure"});
  visit(r.keep_updates,
        {.name = "keep_updates",
         .help = "Keep the inputs of every round until the job is deleted, so that `vcp fl audit` "
                 "can recompute it. They count against the owner's quota.",
         .since = 5});
  visit(r.record_privacy, {.name = "record_privacy", .since = 6, .schema = "FlRecordPrivacy"});
  visit(r.keep_best, {.name = "keep_best", .since = 6, .schema = "FlKeepBest"});
}

/// The state from which a job's next receipt is made.
struct FlReceiptChain {
  std::uint64_t first_round = 1;      ///< earlier rounds were opened by a release without receipts
  Digest secret = {};                 ///< random; all salts are derived from it
  std::optional<Digest> newest = {};  ///< the receipt of the last closed round
};

template <class Visitor>
void describe(Visitor& visit, Is<FlReceiptChain> auto& r) {
  visit(r.first_round, r.secret, r.newest);
}

struct FlJob {
  FlJobId id;
  std::string owner;
  FlTerms terms;
  Time created_at;
  Time updated_at;

  FlState state = FlState::waiting;
  std::string reason = {};                   ///< why the job is paused or completed early
  std::uint64_t round = 0;                   ///< the current round; 0 until there is a model
  Time opened_at = {};                       ///< when the current round opened
  Time closes_at = {};                       ///< when the current round times out
  bool extended = false;                     ///< whether that timeout was already extended
  double clip = 0;                           ///< the round's clipping norm, if the job is private
  std::vector<FlModel> models;               ///< retained models, oldest first
  std::optional<StoredFile> optimizer = {};  ///< strategy state carried between rounds
  std::vector<TaskId> trainings = {};        ///< training tasks submitted for nodes
  std::optional<FlReceiptChain> receipts = {};  ///< set when a round opens
  std::optional<SecureProgress> secure = {};
  std::vector<std::string> warnings = {};
  double record_epsilon = 0;  ///< the most that a client claims to have spent on a record
  std::optional<FlChoice> choice = {};

  /// When this record was stored, and so the last time at which the coordinator is known to have
  /// been there. Releases up to 0.3.0 did not store it.
  std::optional<Time> attended_at = {};

  /// Returns whether the job is waiting for clients until `closes_at`.
  [[nodiscard]] bool is_collecting() const {
    return state == FlState::running || (secure && (secure->evaluating || secure->draining));
  }

  /// Returns whether the job has started, and nothing more will happen unless its owner acts.
  [[nodiscard]] bool is_at_rest() const { return state != FlState::waiting && !is_collecting(); }

  /// Returns whether a secure job that has ended before its last round is evaluating its model.
  [[nodiscard]] bool evaluates_early() const {
    return secure && secure->evaluating && round <= terms.rounds;
  }

  /// Returns whether the best model has outlasted the job's patience.
  [[nodiscard]] bool has_plateaued() const {
    return choice && terms.keep_best->patience &&
           choice->no_better - choice->waived >= *terms.keep_best->patience;
  }

  /// Returns the model that the given round trains from, or null if it is not retained.
  [[nodiscard]] const FlModel* model(std::uint64_t trained_by) const;

  /// Returns the number of closed rounds.
  [[nodiscard]] std::uint64_t rounds_done() const { return round == 0 ? 0 : round - 1; }
};

/// Returns the client name of a mesh node. Tokens and requests cannot use such a name, so nodes and
/// external clients cannot impersonate each other.
[[nodiscard]] std::string client_of(const NodeId& node);

/// Returns the node that a client name refers to, or nothing for an external client.
[[nodiscard]] std::optional<NodeId> node_of(std::string_view client);

/// An update that was accepted.
struct FlUpdate {
  std::string client;
  std::uint64_t round = 0;  ///< the round whose model it was trained from
  StoredFile file;
  std::uint64_t num_samples = 1;
  fl::Kind kind = fl::Kind::weights;
  double norm = 0;  ///< L2 norm of the difference from that model
  FlMetrics metrics = {};
  std::uint64_t counted_in = 0;  ///< the round that aggregated it; 0 while pending

  friend bool operator==(const FlUpdate&, const FlUpdate&) = default;
};

/// A round that was closed.
struct FlRound {
  struct Member {
    std::string client;
    std::uint64_t num_samples = 1;
    double norm = 0;
    FlMetrics metrics = {};

    friend bool operator==(const Member&, const Member&) = default;
  };

  std::uint64_t round = 0;
  Time opened_at;
  Time closed_at;
  std::uint64_t count = 0;      ///< number of aggregated updates
  std::vector<Member> clients;  ///< empty if the job is private
  FlMetrics metrics;            ///< sample-weighted means; empty if the job is private
  std::optional<SecureSums> secure = {};
  double record_epsilon = 0;     ///< that of the job when the round closed
  FlCounts metric_clients = {};  ///< only in a secure job, whose `clients` have no metrics

  [[nodiscard]] std::uint64_t clipped_values() const { return secure ? secure->clipped_values : 0; }

  friend bool operator==(const FlRound&, const FlRound&) = default;
};

/// The record that a job keeps of one of its clients.
struct FlSite {
  std::string client;
  std::uint32_t announced_ms = 0;  ///< the term of its announcement; 0 if it has none
  std::uint64_t last_drawn = 0;
  std::uint64_t rounds_drawn = 0;
  std::uint64_t last_counted = 0;                         ///< stays 0 in a private job
  std::uint64_t rounds_counted = 0;                       ///< stays 0 in a private job
  std::map<std::uint64_t, std::uint64_t> evaluated = {};  ///< ranges of rounds, first to last

  [[nodiscard]] bool has_evaluated(std::uint64_t round) const;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlSite> auto& r) {
  visit(r.client, r.announced_ms, r.last_drawn, r.rounds_drawn, r.last_counted, r.rounds_counted,
        r.evaluated);
}

/// A client's measurements of the model that a round produced.
struct FlEvaluation {
  std::string client;
  std::uint64_t num_samples = 1;
  FlMetrics metrics = {};
  std::uint64_t count = 1;  ///< the clients behind it; a secure job has one nameless evaluation
  FlCounts metric_clients = {};  ///< only in that nameless one
};

template <class Visitor>
void describe(Visitor& visit, Is<FlEvaluation> auto& r) {
  visit(r.client, r.num_samples, r.metrics, r.count);
  visit(r.metric_clients, {.since = 6});
}

[[nodiscard]] std::string encode(const FlJob& job);
[[nodiscard]] std::string encode(const FlUpdate& update);
[[nodiscard]] std::string encode(const FlRound& round);
[[nodiscard]] std::string encode(const FlSite& site);
[[nodiscard]] std::string encode(const FlEvaluation& evaluation);

// The decoders fail with `corrupt` on any input that `encode` could not have produced.
[[nodiscard]] Result<FlJob> decode_fl_job(std::string_view bytes);
[[nodiscard]] Result<FlUpdate> decode_fl_update(std::string_view bytes);
[[nodiscard]] Result<FlRound> decode_fl_round(std::string_view bytes);
[[nodiscard]] Result<FlSite> decode_fl_site(std::string_view bytes);
[[nodiscard]] Result<FlEvaluation> decode_fl_evaluation(std::string_view bytes);

/// The keys of Table::fl_rounds and Table::fl_updates, which sort by job, then by round.
[[nodiscard]] std::string fl_round_key(const FlJobId& job, std::uint64_t round);
[[nodiscard]] std::string fl_update_key(const FlJobId& job, const FlUpdate& update);

/// This key is in Table::meta from when a store has gone back in time until the jobs know it.
inline constexpr std::string_view kFlRewoundKey = "fl_rewound";

/// The keys of sites and evaluations in Table::meta. Each ends with the client's name.
[[nodiscard]] std::string fl_site_key(const FlJobId& job, std::string_view client);
[[nodiscard]] std::string fl_evaluation_key(const FlJobId& job, std::uint64_t round,
                                            std::string_view client);

}  // namespace vcp::server
