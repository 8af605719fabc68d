// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"

namespace vcp::http {

/// Hashes the bearer tokens of one connection. Most clients send the same token with each request,
/// so the last hash is cached: recomputing it would cost as much as the rest of a short request.
class TokenHash {
 public:
  /// Returns the SHA-256 of the token in an Authorization value, or nullopt if it has no token.
  /// See ServerOptions for `secret_of`, which must be the same in every call.
  [[nodiscard]] std::optional<Digest> of(std::string_view authorization,
                                         std::string (*secret_of)(std::string_view) = nullptr);

 private:
  static constexpr std::size_t kMaxKeptBytes = 256;

  std::string authorization_;
  Digest hash_;
};

}  // namespace vcp::http
