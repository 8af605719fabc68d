// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/base/result.hpp"
#include "vcp/client/session.hpp"

/// Decides which coordinator `vcp` calls, with which token, and whom it trusts. The Python package
/// has the same rules in connection.py.
namespace vcp::cli {

/// The values of the flags and variables. An empty member was not given.
struct ConnectionSettings {
  std::string server = {};
  std::string token_file = {};
  std::string ca_file = {};
  std::string ca_fingerprint = {};
};

/// Returns what was given, with the token's secret and fingerprint apart. Fills in no defaults.
[[nodiscard]] Result<client::SessionOptions> given_connection(const ConnectionSettings& settings);

/// Returns the connection with the coordinator on this machine, unless it names a server. That
/// coordinator's `admin.token` supplies what is missing.
[[nodiscard]] client::SessionOptions or_local(client::SessionOptions connection);

/// Returns the connection for a command. The remembered login applies only if no token was given,
/// and only to its own server.
[[nodiscard]] Result<client::SessionOptions> find_connection(const ConnectionSettings& settings);

}  // namespace vcp::cli
