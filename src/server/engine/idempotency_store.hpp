// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "gate.hpp"
#include "idempotency_key.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Stores the responses to requests with an Idempotency-Key, so that a repeated request gets the
/// original response. Only the writer may use it, except for `find_expired`.
class IdempotencyStore {
 public:
  IdempotencyStore(const store::Backend& backend, const DurableGate& gate, const Clock& clock,
                   Duration keep)
      : backend_(backend), gate_(gate), clock_(clock), keep_(keep) {}

  /// Returns the response stored for this key, or nothing if the key is new. Fails if the key's
  /// first request is still in progress, or if the key was used for a different request.
  [[nodiscard]] Result<std::optional<OriginalResponse>> find(const IdempotencyKey& idempotency_key,
                                                             Time now) const;

  /// Marks the key as in use until `commit`, which stores its response, is durable.
  void claim(const IdempotencyKey& idempotency_key, std::uint64_t commit);
  void put(store::Batch& batch, const IdempotencyKey& idempotency_key, StoredResponse response,
           Time now) const;

  /// Drops the claims whose responses can now be read from the store.
  void forget_durable();

  /// Handles a wall clock adjustment. A forward jump must not expire responses early, because a
  /// repeated request would then be treated as new.
  void follow_clock(Duration by);

  /// Returns the expiry cutoff: `now`, minus any recent forward jump of the clock.
  [[nodiscard]] Time expire_by(Time now) const;

  /// Returns the keys of up to 1,000 expired responses, starting at `first`. Thread-safe.
  [[nodiscard]] std::vector<std::string> find_expired(std::string_view first,
                                                      Time expired_by) const;

  /// Erases the `expired` keys that have not been reused. Returns the key at which to resume the
  /// scan, if there may be more.
  [[nodiscard]] std::optional<std::string> erase(store::Batch& batch,
                                                 const std::vector<std::string>& expired,
                                                 Time now) const;

 private:
  const store::Backend& backend_;
  const DurableGate& gate_;
  const Clock& clock_;
  const Duration keep_;
  Duration set_forward_{0};  ///< how far the clock recently jumped forward
  Time set_until_;           ///< steady time until which that jump delays expiry
  std::unordered_map<std::string, std::uint64_t> fresh_;      ///< the commit of each claimed key
  std::deque<std::pair<std::uint64_t, std::string>> claims_;  ///< the same claims, oldest first
};

}  // namespace vcp::server
