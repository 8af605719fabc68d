// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <cstdint>
#include <utility>

#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

void put_invitation(Transaction& transaction, Invitation invitation) {
  transaction.batch.put(store::Table::meta, invitation_key(invitation.id), encode(invitation));
  transaction.views.invitations.put(std::move(invitation));
}

void erase_invitation(Transaction& transaction, const InvitationId& id) {
  transaction.batch.erase(store::Table::meta, invitation_key(id));
  transaction.views.invitations.erase(id);
}

Result<> check_is_open(const Invitation& invitation, Time now) {
  using protocol::InvitationStatus;
  const InvitationStatus status = invitation.status(now);
  if (status == InvitationStatus::open) return {};
  std::string why = "expired at " + to_rfc3339(invitation.expires_at);
  if (status == InvitationStatus::used_up) {
    why = invitation.max_nodes == 1 ? "is used up: a node has joined with it"
                                    : "is used up: " + std::to_string(invitation.max_nodes) +
                                          " nodes have joined with it";
  }
  return fail(Code::forbidden, "this invitation " + why + ". Ask for a new one");
}

}  // namespace

std::unexpected<Error> unknown_invitation() {
  return fail(Code::not_found,
              "this invitation was revoked, expired long ago, or is for another mesh. Ask for a "
              "new one");
}

Result<Invitation> CreateInvitation::run(Transaction& transaction) const {
  const Time long_ago = transaction.now - kKeepExpiredInvitations;
  for (const InvitationId& old : transaction.views.invitations.expired_by(long_ago)) {
    erase_invitation(transaction, old);
  }
  Invitation created = invitation;
  created.id = transaction.next_id<InvitationId>();
  put_invitation(transaction, created);
  return created;
}

bool CreateInvitation::still_exists(Transaction& transaction, const std::string& /*owner*/,
                                    const OriginalResponse& original) {
  const auto id = InvitationId::parse(original.response.subject);
  return id && transaction.views.invitations.find(*id);
}

Result<> RevokeInvitation::run(Transaction& transaction) const {
  if (!transaction.views.invitations.find(id)) return not_found("invitation");
  erase_invitation(transaction, id);
  return {};
}

Result<model::NodePtr> RedeemInvitation::run(Transaction& transaction) {
  const auto known = transaction.views.invitations.find(id);
  if (!known) return unknown_invitation();
  VCP_TRY(check_is_open(*known, transaction.now));
  registration.node.owner = known->owner;
  registration.node.invited_with = TokenId{id.bytes};
  VCP_TRY_ASSIGN(model::NodePtr node, registration.run(transaction));
  Invitation used = *known;
  ++used.joined;
  put_invitation(transaction, std::move(used));
  return node;
}

bool RedeemInvitation::replay(Transaction& transaction, const OriginalResponse& original) const {
  return transaction.views.invitations.find(id) && registration.replay(transaction, original);
}

}  // namespace vcp::server
