// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "api.hpp"
#include "vcp/http/message.hpp"

namespace vcp::rest {

/// A cache of the exports and imports of modules. Evicts the oldest entries when it exceeds its
/// limit on entries or bytes. Thread-safe.
class ModuleInfoCache {
 public:
  using Ptr = std::shared_ptr<const wasm::ModuleInfo>;

  [[nodiscard]] Ptr find(const Digest& digest) const;
  Ptr put(const Digest& digest, wasm::ModuleInfo info);

 private:
  static constexpr std::size_t kMaxEntries = 1'000;
  static constexpr std::size_t kMaxBytes = 64 << 20;

  mutable std::mutex mutex_;
  std::unordered_map<Digest, Ptr> infos_;
  std::deque<Digest> oldest_;
  std::size_t bytes_ = 0;
};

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
  std::mutex mutex_;
  std::set<std::string> held_;
};

struct Api::State {
  explicit State(Services given) : services(std::move(given)) {}

  Services services;
  ModuleInfoCache modules;
  InFlightKeys keys;
  std::string openapi;
  std::string docs;

  [[nodiscard]] server::Coordinator& coordinator() { return services.coordinator; }
  [[nodiscard]] const server::Views& views() { return coordinator().views(); }
  [[nodiscard]] Time now() { return services.coordinator.clock().now(); }
};

using State = Api::State;

}  // namespace vcp::rest
