// SPDX-License-Identifier: Apache-2.0
#include "invitation.hpp"

#include "codec.hpp"

namespace vcp::server {

protocol::InvitationStatus Invitation::status(Time now) const {
  using enum protocol::InvitationStatus;
  if (joined >= max_nodes) return used_up;
  return expires_at <= now ? expired : open;
}

std::string invitation_key(const InvitationId& id) {
  return std::string(kInvitationKeys).append(id.view());
}

std::string encode(const Invitation& invitation) { return encode_record(invitation); }

Result<Invitation> decode_invitation(std::string_view bytes) {
  return decode_record<Invitation>(bytes, "invitation");
}

}  // namespace vcp::server
