// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "state.hpp"
#include "vcp/http/message.hpp"
#include "vcp/model/protocol/fields.hpp"

namespace vcp::rest {

inline constexpr std::size_t kSecretBytes = 32;

/// Creates the secret of a new token: the prefix, and kSecretBytes random bytes in hexadecimal.
[[nodiscard]] std::string make_secret(Random& random, std::string_view prefix = "vcp_");

/// Returns the function that finds the caller by the hash of its token.
[[nodiscard]] http::Authenticator authenticator(const server::Core& core);

/// Returns whether `principal` may see the resources of `owner`.
[[nodiscard]] bool can_see(const http::Principal& principal, std::string_view owner);

/// Returns the owner to filter lists by, or nothing for an administrator, who sees all owners.
[[nodiscard]] std::optional<std::string> visible_owner(const http::Principal& principal);

/// Records an error for the member `owner` unless `name` is a valid name for an owner.
void check_owner_name(protocol::Fields& fields, std::string_view name);

/// Returns the id of the request's token, or nothing if the server does not require one.
[[nodiscard]] std::optional<TokenId> token_of(const http::Principal& who);

/// Returns the record of the request's token, or null if it has none or it has just been revoked.
[[nodiscard]] server::TokenRegistry::Ptr token_record(State& api, const http::Principal& who);

/// Fails with `unauthenticated` if the request's token has expired or been revoked. Long-running
/// handlers must call this again whenever they send or receive data.
[[nodiscard]] Result<> check_token(State& api, const http::Principal& who);

/// Fails with `forbidden` if the caller is a node other than `node`.
[[nodiscard]] Result<> check_acts_for(const http::Principal& who, std::string_view node);

/// Logs a change made by a request, such as "node garage was removed", and who sent it. `what` must
/// not contain free text from the client, which could imitate the fields that identify the sender.
void log_change(const http::Request& request, std::string_view what);

}  // namespace vcp::rest
