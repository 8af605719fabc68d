// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/fl/secure.hpp"

/// The records of secure aggregation. See docs/internals/secure-aggregation.md.
namespace vcp::server {

/// The first protocol. Its name is also the label in the signatures and keys of the second.
inline constexpr std::string_view kSecureProtocol = "vcp-secure-1";

/// The protocol of jobs with options that sites of the first would silently ignore.
inline constexpr std::string_view kSecondSecureProtocol = "vcp-secure-2";

/// The member `secure` of a job. settle_secure_terms() fills in the optional members.
struct SecureTerms {
  std::map<std::string, std::string> clients = {};
  std::optional<std::uint64_t> threshold = {};
  std::optional<std::uint64_t> colluding = {};
  double range = 64;
  std::optional<std::vector<std::string>> metrics = {};
  std::uint64_t grace_sec = 30;
  std::optional<std::uint64_t> bits = {};  ///< stays empty for fl::kNarrowBits

  [[nodiscard]] std::uint64_t width() const { return bits.value_or(fl::kNarrowBits); }

  /// Returns the least number of honest clients in any sum.
  [[nodiscard]] std::uint64_t honest() const { return *threshold - *colluding; }
};

template <class Visitor>
void describe(Visitor& visit, Is<SecureTerms> auto& r) {
  visit(r.clients, {.name = "clients",
                    .help = "The Ed25519 public key of each client, in base64, by its id.",
                    .greatest = 64,
                    .count = fl::kMaxSecureClients,
                    .required = true});
  visit(r.threshold, {.name = "threshold",
                      .help = "How many clients it takes to open a sum. By default, more than two "
                              "thirds of them.",
                      .least = 2,
                      .greatest = fl::kMaxSecureClients});
  visit(r.colluding, {.name = "colluding",
                      .help = "How many clients may help the coordinator. By default, as many as "
                              "the threshold allows.",
                      .greatest = fl::kMaxSecureClients});
  visit(r.range, {.name = "range",
                  .help = "Without privacy: how far a value can change in one round before it is "
                          "clipped. For a value beyond ±1, this is a multiple of the value.",
                  .least = 1e-6,
                  .greatest = 1e9});
  visit(r.metrics, {.name = "metrics",
                    .help = "The metrics that are summed. Without privacy, the default is `loss` "
                            "and `accuracy`.",
                    .least = 1,
                    .greatest = 128,
                    .count = fl::kMaxSecureMetrics,
                    .text = Text::one_line});
  visit(r.grace_sec, {.name = "grace_sec",
                      .help = "How long the steps before training wait for the remaining clients "
                              "once `min_clients` have taken them.",
                      .least = 1,
                      .greatest = 24 * 60 * 60});
  visit(r.bits, {.name = "bits",
                 .help = "The width of a masked value: 32, the default, 64 or 128. Each further 32 "
                         "bits make `range` 65,536 times wider and the steps as much finer. Sites "
                         "of release 0.3.0 refuse more than 32.",
                 .least = 32,
                 .greatest = 128,
                 .since = 6,
                 .empty = Empty::left_out});
}

enum class SecureStep : std::uint8_t { keys, shares, upload, confirm, reveal };

inline constexpr std::array<std::string_view, 5> kSecureSteps{"keys", "shares", "upload", "confirm",
                                                              "reveal"};

[[nodiscard]] inline std::span<const std::string_view> names_of(SecureStep) { return kSecureSteps; }

/// The state of a secure job, once it has its first model.
struct SecureProgress {
  std::string charter = {};  ///< kept as text, because its hash must outlast upgrades
  std::uint64_t upload_bytes = 0;
  std::uint64_t attempt = 1;  ///< counts through all rounds
  SecureStep step = SecureStep::keys;
  bool evaluating = false;      ///< whether this attempt only sums the last model's evaluation
  bool draining = false;        ///< whether a stopped job still opens its round's sum, to evaluate
  bool has_evaluators = false;  ///< whether any client of the last closed round evaluates
  std::vector<std::string> busy = {};  ///< the clients that were training when the job stopped
};

template <class Visitor>
void describe(Visitor& visit, Is<SecureProgress> auto& r) {
  visit(r.charter, r.upload_bytes, r.attempt, r.step, r.evaluating);
  visit(r.draining, {.since = 6});
  visit(r.has_evaluators, {.since = 6});
  visit(r.busy, {.since = 6});
}

/// The signed message of one client in one step.
struct SecureMessage {
  std::string client = {};
  SecureStep step = SecureStep::keys;
  std::string body = {};
  std::string signature = {};

  friend bool operator==(const SecureMessage&, const SecureMessage&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<SecureMessage> auto& r) {
  visit(r.client, {.name = "client_id", .least = 1, .greatest = 64, .required = true});
  visit(r.step, {.name = "step", .required = true});
  visit(r.body, {.name = "body", .text = Text::base64, .required = true});
  visit(r.signature, {.name = "signature", .text = Text::base64, .required = true});
}

/// The sums of a closed round, in a secure job without privacy.
struct SecureSums {
  std::uint64_t num_samples = 0;
  std::uint64_t clipped_values = 0;

  friend bool operator==(const SecureSums&, const SecureSums&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<SecureSums> auto& r) {
  visit(r.num_samples, {.name = "num_samples"});
  visit(r.clipped_values, {.name = "clipped_values",
                           .help = "How many values the clients clipped to the job's `range`."});
}

}  // namespace vcp::server
