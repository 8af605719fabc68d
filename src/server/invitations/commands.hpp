// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "engine/command.hpp"
#include "nodes/commands.hpp"
#include "records/invitation.hpp"

namespace vcp::server {

/// How long an expired invitation is kept, so that its holder learns why it no longer works.
inline constexpr std::chrono::days kKeepExpiredInvitations{30};

/// Returns the error for a secret that belongs to no invitation.
[[nodiscard]] std::unexpected<Error> unknown_invitation();

/// Records an invitation under a new id, and yields it. Also deletes those that expired long ago.
struct CreateInvitation {
  Invitation invitation;

  [[nodiscard]] Result<Invitation> run(Transaction& transaction) const;
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<CreateInvitation>);

/// Deletes an invitation. The nodes that joined with it stay.
struct RevokeInvitation {
  InvitationId id;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Registers a new node for the invitation's owner, and counts it towards the invitation's limit.
/// Fails with `forbidden` if the invitation has expired or is used up. A node that cannot be
/// registered does not count.
struct RedeemInvitation {
  InvitationId id;
  RegisterNode registration;

  [[nodiscard]] Result<model::NodePtr> run(Transaction& transaction);

  /// Gives the node a new token without counting it again, unless the invitation was revoked.
  [[nodiscard]] bool replay(Transaction& transaction, const OriginalResponse& original) const;
};
static_assert(HandlesReplay<RedeemInvitation>);

}  // namespace vcp::server
