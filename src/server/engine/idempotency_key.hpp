// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "records/records.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/time.hpp"

namespace vcp::server {

/// An Idempotency-Key header, together with its sender and the request that it identifies.
struct IdempotencyKey {
  std::string owner;
  std::string scope;  ///< who uses the key within the owner: a role, and a client or node
  std::string key;
  Digest request;  ///< hash of the path and body

  /// Returns the storage key, which is unique across owners and scopes.
  [[nodiscard]] std::string name() const;
};

/// The response that was stored for the first request with an Idempotency-Key.
struct OriginalResponse {
  StoredResponse response;
  Time made_at;
};

}  // namespace vcp::server
