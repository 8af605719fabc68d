// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "engine/command.hpp"

namespace vcp::server {

/// Records a token under a new id, and yields it. A token for an FL client needs its job to exist,
/// and counts towards the owner's quota.
struct CreateToken {
  Token token;

  [[nodiscard]] Result<Token> run(Transaction& transaction) const;
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<CreateToken>);

/// Revokes a token. If it belongs to a node, also ends that node's polls for leases.
struct RevokeToken {
  TokenId id;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

}  // namespace vcp::server
