// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "engine/command.hpp"
#include "state/catalog.hpp"

namespace vcp::server {

/// The maximum number of unexpired tokens and sign-in links that can descend from one token.
inline constexpr std::size_t kMaxDescendants = 1'000;

/// A sign-in link is stored as a child of the token that created it, with this role. It is not an
/// http::Role, so the link's secret authenticates no request.
inline constexpr std::string_view kSignInRole = "sign_in";

inline constexpr std::chrono::hours kSessionLifetime{12};

/// Records a token under a new id, and yields it. A token for an FL client needs its job to exist,
/// and counts towards the owner's quota. A token with a parent expires no later than the parent.
struct CreateToken {
  Token token;

  [[nodiscard]] Result<Token> run(Transaction& transaction) const;
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<CreateToken>);

/// Uses up a sign-in link, and yields a session: a token with the role and owner of the link's
/// creator.
struct SignIn {
  Digest link;    ///< SHA-256 of the link's secret
  Digest secret;  ///< SHA-256 of the new token

  [[nodiscard]] Result<Token> run(Transaction& transaction) const;
};

/// Returns the sign-in link with this SHA-256. Fails with `not_found` unless it can be used.
[[nodiscard]] Result<TokenRegistry::Ptr> find_sign_in(const TokenRegistry& tokens,
                                                      const Digest& link, Time now);

/// Revokes a token and its descendants. If it belongs to a node, also ends that node's polls for
/// leases.
struct RevokeToken {
  TokenId id;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// These change a token in the store and in the views, for the commands of any feature.
void put_token(Transaction& transaction, Token token);
void erase_token(Transaction& transaction, const TokenId& id);

}  // namespace vcp::server
