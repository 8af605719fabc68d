// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"

namespace vcp::http {

/// The role that a token grants. Requests without a token have the role `none`.
enum class Role : std::uint8_t { none, admin, submitter, reader, join, node, fl_client };

[[nodiscard]] std::span<const std::string_view> names_of(Role);
[[nodiscard]] std::string_view to_string(Role role);
[[nodiscard]] std::optional<Role> parse_role(std::string_view text);

/// A set of roles. A route whose roles include `none` is public.
class Roles {
 public:
  constexpr Roles(std::initializer_list<Role> roles) {
    for (Role role : roles) bits_ |= 1U << static_cast<unsigned>(role);
  }
  [[nodiscard]] constexpr bool contains(Role role) const {
    return (bits_ >> static_cast<unsigned>(role)) & 1U;
  }

 private:
  std::uint32_t bits_ = 0;
};

/// The identity of a request's sender.
struct Principal {
  Role role = Role::none;
  std::string owner = {};                ///< the owner whose resources the caller can see
  std::optional<TokenId> token_id = {};  ///< the token that the request was sent with
  std::string subject = {};  ///< the node id for role `node`, the client id for `fl_client`
  std::string job = {};      ///< the FL job of an `fl_client` token
};

/// Returns the principal for the bearer token with this SHA-256, or nullopt if the token is not
/// valid. For a request without a token, the argument is nullopt, and only a server with
/// authentication disabled returns a principal. Must be thread-safe and must not block for long.
using Authenticator = std::function<std::optional<Principal>(const std::optional<Digest>& token)>;

}  // namespace vcp::http
