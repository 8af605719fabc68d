// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sodium/crypto_generichash_blake2b.h>

#include <string>
#include <string_view>

#include "vcp/zk/curve.hpp"

namespace vcp::zk {

/// A running BLAKE2b-512 hash (RFC 7693) of a ceremony. Points are hashed as EIP-197 words.
class Transcript {
 public:
  Transcript();

  void add(std::string_view bytes);
  void add(const G1& point);
  void add(const G2& point);
  /// Adds `count` as four big-endian bytes.
  void add_count(std::size_t count);

  /// Returns the 64-byte digest of the input so far. More input can be added afterwards.
  [[nodiscard]] std::string digest() const;

 private:
  crypto_generichash_blake2b_state state_;
};

/// Hashes a digest to a point of G2 with an unknown discrete logarithm, as snarkjs does. Draws x
/// from ChaCha20, keyed with the first half of the digest, until it gives a point on the twist, and
/// then multiplies by the cofactor.
[[nodiscard]] G2 point_from(std::string_view digest);

/// The values that a beacon uses in place of a contributor's random factor and random point.
struct BeaconSecret {
  Fr x;
  G1 s;
};

/// Draws a beacon's secret from ChaCha20, keyed with a 32-byte digest, as snarkjs does.
[[nodiscard]] BeaconSecret beacon_secret_from(std::string_view digest);

}  // namespace vcp::zk
