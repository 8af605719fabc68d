// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "engine/idempotency_key.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/http/message.hpp"

namespace vcp::rest {

/// Returns the request's Idempotency-Key, if any. Fails with `invalid` if it is malformed. `body`
/// is a digest that identifies the request body. `subject` is the client or node that the request
/// acts for, in case its token does not name one.
[[nodiscard]] Result<std::optional<server::IdempotencyKey>> idempotency_key_of(
    const http::Request& request, const Digest& body, std::string_view subject = {});

[[nodiscard]] Result<std::optional<server::IdempotencyKey>> idempotency_key_of(
    const http::Request& request);

/// The Idempotency-Keys of requests in progress, including requests that are waiting for a task.
/// Also holds keys for other operations that only one request may perform at a time. Thread-safe.
class InFlightKeys {
 public:
  /// A claim on a key, which is released on destruction.
  class Hold {
   public:
    Hold(InFlightKeys& keys, std::string key) : keys_(&keys), key_(std::move(key)) {}
    Hold(Hold&& other) noexcept
        : keys_(std::exchange(other.keys_, nullptr)), key_(std::move(other.key_)) {}
    Hold& operator=(Hold&&) = delete;
    ~Hold();

   private:
    InFlightKeys* keys_;
    std::string key_;
  };

  /// Claims an Idempotency-Key. Fails with `conflict` if another request holds it.
  [[nodiscard]] Result<Hold> hold(const server::IdempotencyKey& idempotency_key);

  /// Claims an arbitrary key. Fails with `conflict` and `message` if another request holds it.
  [[nodiscard]] Result<Hold> hold(std::string key, std::string message);

 private:
  Mutex mutex_;
  std::set<std::string> held_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::rest
