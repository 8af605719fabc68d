// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "vcp/base/description.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/time.hpp"

/// The messages with which a machine joins a mesh by invitation, and leaves it again.
namespace vcp::protocol {

/// The secret of an invitation is this prefix and random bytes in lower-case hexadecimal.
inline constexpr std::string_view kInvitationPrefix = "vcp_invite_";
inline constexpr std::size_t kInvitationBytes = 16;

/// Returns what is wrong with the form of an invitation's secret, such as "is cut off", or an empty
/// string if nothing is.
[[nodiscard]] constexpr std::string_view problem_of_invitation(std::string_view secret) {
  if (kInvitationPrefix.starts_with(secret)) return "is cut off";
  if (!secret.starts_with(kInvitationPrefix)) return "is not an invitation";
  const std::string_view digits = secret.substr(kInvitationPrefix.size());
  const auto is_hex = [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); };
  if (!std::ranges::all_of(digits, is_hex) || digits.size() > 2 * kInvitationBytes) {
    return "is damaged";
  }
  return digits.size() < 2 * kInvitationBytes ? "is cut off" : "";
}

struct InvitationSecret {
  std::string secret = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<InvitationSecret> auto& r) {
  visit(r.secret,
        {.name = "secret", .help = "The invitation's secret.", .greatest = 256, .required = true});
}

enum class InvitationStatus : std::uint8_t { open, used_up, expired };

[[nodiscard]] inline std::span<const std::string_view> names_of(InvitationStatus) {
  static constexpr std::array<std::string_view, 3> kNames{"open", "used_up", "expired"};
  return kNames;
}

/// An invitation as the holder of its secret sees it.
struct InvitationTerms {
  InvitationStatus status = InvitationStatus::open;
  std::string inviter = {};
  std::string owner = {};
  std::uint32_t nodes_left = 0;
  Time expires_at = {};
  Time now = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<InvitationTerms> auto& r) {
  visit(r.status, {.name = "status", .schema = "InvitationStatus"});
  visit(r.inviter, {.name = "inviter", .help = "Who is asking, in their own words; may be empty."});
  visit(r.owner, {.name = "owner", .help = "The owner of the nodes that join.", .schema = "Owner"});
  visit(r.nodes_left, {.name = "nodes_left", .help = "How many more nodes can join."});
  visit(r.expires_at, {.name = "expires_at"});
  visit(r.now, {.name = "timestamp", .help = "The coordinator's time.", .required = true});
}

/// The response to a node that leaves the mesh.
struct Departure {
  std::string kept_because = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Departure> auto& r) {
  visit(r.kept_because,
        {.name = "kept_because",
         .help = "Why the node stays listed as `offline`. Absent if it was removed.",
         .empty = Empty::left_out});
}

}  // namespace vcp::protocol
