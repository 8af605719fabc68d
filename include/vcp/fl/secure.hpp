// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

/// The coordinator's arithmetic in secure aggregation. See docs/internals/secure-aggregation.md.
namespace vcp::fl {

inline constexpr std::size_t kSecretBytes = 32;  ///< also the size of a share and of a public key
inline constexpr std::uint32_t kMaxSecureClients = 100;
inline constexpr std::uint32_t kMaxSecureMetrics = 32;

/// The usual width of a masked value, and the only one of the protocol vcp-secure-1.
inline constexpr std::uint64_t kNarrowBits = 32;

[[nodiscard]] constexpr bool is_masked_width(std::uint64_t bits) {
  return bits == kNarrowBits || bits == 64 || bits == 128;
}

/// The one secret of a client that its peers have opened.
struct OpenedSecret {
  std::string client;
  std::string pairing_key;  ///< the X25519 public key that the client advertised
  std::string commitment;   ///< to the seed of the client's own mask
  std::string secret;       ///< that seed if the client uploaded, and otherwise its pairing secret
};

template <class Visitor>
void describe(Visitor& visit, Is<OpenedSecret> auto& r) {
  visit(r.client, {.name = "client_id", .required = true});
  visit(r.pairing_key, {.name = "pairing_key", .text = Text::base64, .required = true});
  visit(r.commitment, {.name = "commitment", .text = Text::base64, .required = true});
  visit(r.secret, {.name = "secret", .text = Text::base64, .required = true});
}

/// Everything besides the masked files that is needed to compute their mean.
struct Unmasking {
  Digest context;  ///< identifies the attempt; all keys are derived with it
  std::vector<OpenedSecret> secrets = {};
  double unit = 0;                         ///< the value of the integer 1
  bool is_private = false;                 ///< if so, all clients have the same weight
  std::vector<std::string> metrics = {};   ///< in the order in which the files have them
  std::optional<std::uint64_t> bits = {};  ///< of each value, if more than kNarrowBits
};

template <class Visitor>
void describe(Visitor& visit, Is<Unmasking> auto& r) {
  visit(r.context, {.name = "context", .required = true});
  visit(r.secrets, {.name = "secrets", .count = kMaxSecureClients, .required = true});
  visit(r.unit, {.name = "unit", .required = true});
  visit(r.is_private, {.name = "private"});
  visit(r.metrics, {.name = "metrics", .count = kMaxSecureMetrics});
  visit(r.bits, {.name = "bits"});
}

/// The sums that the clients of a round without privacy report besides their updates.
struct SecureTotals {
  /// A metric's mean, weighted by the samples of the clients that reported it.
  struct Mean {
    double value = 0;
    std::uint64_t samples = 0;
    std::optional<std::uint64_t> clients = {};  ///< unknown if some do not count themselves
  };
  using Means = std::map<std::string, Mean>;

  std::uint64_t samples = 0;
  std::uint64_t clipped_values = 0;
  std::uint64_t evaluators = 0;
  Means metrics = {};
  Means evaluation = {};  ///< of the model that the round started from
};

/// The masked totals of each client that has uploaded.
using MaskedTotals = std::map<std::string, std::string>;

/// Adds uploads that have no parameters. Fails with `invalid` if the masks cannot be removed.
[[nodiscard]] Result<SecureTotals> unmask_totals(const MaskedTotals& masked,
                                                 const Unmasking& unmasking);

/// Returns the size of a masked file.
[[nodiscard]] std::uint64_t masked_bytes(std::uint64_t parameters, std::size_t metrics,
                                         std::uint64_t bits = kNarrowBits);

/// Returns the unit with which the sum of `clients` weighted changes fits in `bits`. Half of the
/// bits beyond kNarrowBits widen the range, and the other half refine the unit.
[[nodiscard]] double weighted_unit(std::uint64_t clients, double range, std::uint64_t max_samples,
                                   std::uint64_t bits);

/// Returns the unit with which the sum of `clients` clipped updates fits in 32 bits, together with
/// ten standard deviations of their noise. Any `honest` of them add `multiplier` times `clip`.
[[nodiscard]] double private_unit(std::uint64_t clients, std::uint64_t honest, double clip,
                                  double multiplier);

/// One client's Shamir shares of several secrets, kSecretBytes for each.
struct Shares {
  std::uint8_t point;  ///< not 0
  std::string_view values;
};

/// Returns the secrets, given at least as many holders as the threshold. The holders must have
/// distinct points and values of the same size.
[[nodiscard]] std::vector<std::string> combine_shares(std::span<const Shares> holders);

}  // namespace vcp::fl
