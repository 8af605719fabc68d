// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "api/session.hpp"
#include "vcp/base/result.hpp"

/// The token with which the nodes of a launcher join.
namespace vcp::cli {

struct JoinToken {
  std::string text;
  std::string owner;
};

/// Reads a token, and asks the coordinator of `connection` about it. Fails with `unauthenticated`
/// if the token is not valid, and with `invalid` if it can do more than join.
[[nodiscard]] Result<JoinToken> read_join_token(client::SessionOptions connection,
                                                const std::filesystem::path& file);

/// Returns the token in `file` if it is still valid, and otherwise creates one called `name`.
[[nodiscard]] Result<JoinToken> reuse_or_create_join_token(Session& session,
                                                           const client::SessionOptions& connection,
                                                           const std::filesystem::path& file,
                                                           const std::string& name);

}  // namespace vcp::cli
