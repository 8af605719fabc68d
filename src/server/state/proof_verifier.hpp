// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/content.hpp"
#include "vcp/zk/circuit.hpp"
#include "vcp/zk/receipts.hpp"

namespace vcp::server {

/// Receives the outcome of proofs that were verified together.
using ObserveProofs = std::function<void(std::size_t valid, std::size_t invalid, double seconds)>;

/// The outcome of a verification, and how long it took.
struct CheckedProof {
  zk::Outcome outcome;
  double seconds = 0;
};

/// Verifies proofs, and caches up to 256 MiB of prepared keys for recently used circuits.
/// Thread-safe. Calls take milliseconds, so make them on a pool.
class ProofVerifier {
 public:
  /// Creates a verifier that loads circuits from `files`. For batch verification, `random` must be
  /// unpredictable and thread-safe, like SystemRandom.
  ProofVerifier(const store::ContentStore& files,
                std::shared_ptr<const zk::ReceiptVerifiers> receipts, Random& random,
                ObserveProofs observe);

  /// Parses, checks and prepares the body of POST /circuits. Fails with `invalid`, naming the
  /// offending fields or explaining why the key is unsafe.
  [[nodiscard]] Result<zk::Circuit> read(const json::Value& body);

  /// Loads a circuit from its stored canonical bytes.
  [[nodiscard]] Result<zk::Circuit> load(const Digest& id);

  [[nodiscard]] CheckedProof verify(const zk::Presentation& presentation);
  [[nodiscard]] std::vector<zk::Outcome> verify_batch(
      std::span<const zk::Presentation> presentations);

 private:
  struct CacheEntry {
    zk::Circuit circuit;
    std::size_t bytes;
  };
  using Order = std::list<CacheEntry>;  // most recently used first

  void keep(const zk::Circuit& circuit);

  const store::ContentStore& files_;
  const std::shared_ptr<const zk::ReceiptVerifiers> receipts_;
  Random& random_;
  const ObserveProofs observe_;

  Mutex mutex_;
  Order kept_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, Order::iterator> by_id_ VCP_GUARDED_BY(mutex_);
  std::size_t kept_bytes_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::server
