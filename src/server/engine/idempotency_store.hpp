// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "command_queue.hpp"
#include "consumer.hpp"
#include "gate.hpp"
#include "idempotency_key.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Stores the responses to requests with an Idempotency-Key, so that a repeated request gets the
/// original response. Only for the writer.
class IdempotencyStore final : public Consumer {
 public:
  IdempotencyStore(Services& services, CommandQueue& queue, const DurableGate& gate, Duration keep)
      : backend_(services.views.store),
        clock_(services.clock),
        pool_(services.pools.quick),
        queue_(queue),
        gate_(gate),
        keep_(keep) {}

  /// Returns the response stored for this key, or nothing if the key is new. Fails if the key's
  /// first request is still in progress, or if the key was used for a different request.
  [[nodiscard]] Result<std::optional<OriginalResponse>> find(const IdempotencyKey& idempotency_key,
                                                             Time now) const;

  /// Marks the key as in use until `commit`, which stores its response, is durable.
  void claim(const IdempotencyKey& idempotency_key, std::uint64_t commit);

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void sweep(Transaction& transaction) override { scan_from("", transaction.now); }
  void on_clock_set(Transaction& transaction, Duration by) override;

 private:
  struct EraseExpired;

  void forget_durable_claims();
  [[nodiscard]] Time expire_by(Time now) const;
  void scan_from(std::string first, Time now);
  void erase_expired(Transaction& transaction, const std::vector<std::string>& keys);

  const store::Backend& backend_;
  const Clock& clock_;
  Pool& pool_;
  CommandQueue& queue_;
  const DurableGate& gate_;
  const Duration keep_;
  Duration set_forward_{0};  ///< how far the clock recently jumped forward
  Time set_until_;           ///< steady time until which that jump delays expiry
  std::unordered_map<std::string, std::uint64_t> fresh_;      ///< the commit of each claimed key
  std::deque<std::pair<std::uint64_t, std::string>> claims_;  ///< the same claims, oldest first
};

}  // namespace vcp::server
