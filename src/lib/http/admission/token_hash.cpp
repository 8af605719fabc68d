// SPDX-License-Identifier: Apache-2.0
#include "token_hash.hpp"

#include "parse/field_rules.hpp"

namespace vcp::http {

std::optional<Digest> TokenHash::of(std::string_view authorization,
                                    std::string (*secret_of)(std::string_view)) {
  // A proxy may send requests from several clients on one connection. Compare in constant time, so
  // that one client cannot learn another's token from the timing.
  const bool known = !authorization.empty() && equal_constant_time(authorization, authorization_);
  if (known) return hash_;
  const std::optional<std::string_view> token = bearer_token(authorization);
  if (!token) return std::nullopt;
  const Digest hash = secret_of != nullptr ? sha256(secret_of(*token)) : sha256(*token);
  if (authorization.size() <= kMaxKeptBytes) {
    authorization_ = authorization;
    hash_ = hash;
  }
  return hash;
}

}  // namespace vcp::http
