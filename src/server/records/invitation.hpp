// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/protocol/invitation.hpp"

namespace vcp::server {

using InvitationId = Uuid<struct InvitationTag>;

/// The permission for a number of machines to join the mesh. The secret itself is not stored.
struct Invitation {
  InvitationId id = {};
  Digest secret = {};  ///< SHA-256 of the secret
  std::string owner = {};
  std::string name = {};
  std::string inviter = {};
  std::uint32_t max_nodes = 1;
  /// Counts every node that has joined, also those that were removed since. A secret that was left
  /// in a shell's history therefore never becomes valid again.
  std::uint32_t joined = 0;
  Time created_at = {};
  Time expires_at = {};

  [[nodiscard]] protocol::InvitationStatus status(Time now) const;

  friend bool operator==(const Invitation&, const Invitation&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Invitation> auto& r) {
  visit(r.id, r.secret);
  visit(r.owner, {.name = "owner",
                  .help = "The owner of the nodes that join. Quorums with `distinct_owners` count "
                          "an owner's nodes as one. Default: a new owner.",
                  .least = 1,
                  .greatest = 64,
                  .schema = "Owner"});
  visit(r.name, {.name = "name",
                 .help = "Whom the invitation is for. Only administrators see it.",
                 .greatest = 256,
                 .text = Text::one_line});
  visit(r.inviter, {.name = "inviter",
                    .help = "Who is asking. Anyone with the secret sees it.",
                    .greatest = 256,
                    .text = Text::one_line});
  visit(r.max_nodes, {.name = "max_nodes",
                      .help = "How many nodes can join. Removing a node does not free its place.",
                      .least = 1,
                      .greatest = 100'000});
  visit(r.joined, r.created_at, r.expires_at);
}

/// The keys of invitations in Table::meta are this prefix and the id.
inline constexpr std::string_view kInvitationKeys = "invitation/";
inline constexpr std::string_view kInvitationKeysEnd = "invitation0";

[[nodiscard]] std::string invitation_key(const InvitationId& id);

[[nodiscard]] std::string encode(const Invitation& invitation);

/// Fails with `corrupt` on any input that `encode` could not have produced.
[[nodiscard]] Result<Invitation> decode_invitation(std::string_view bytes);

}  // namespace vcp::server
