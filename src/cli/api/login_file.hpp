// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "vcp/base/result.hpp"
#include "vcp/client/session.hpp"

/// The file in which `vcp login` remembers a connection. The Python package reads it too. It is a
/// JSON object with the strings `server`, `token`, and optionally `ca_fingerprint` and `ca_file`.
namespace vcp::cli {

/// Returns VCP_LOGIN_FILE, or `ambient-vcp/login.json` in the user's configuration directory.
[[nodiscard]] Result<std::filesystem::path> login_file();

/// Returns the remembered connection, or nothing if there is no file.
[[nodiscard]] Result<std::optional<client::SessionOptions>> read_login();

/// Replaces the file atomically. Only its owner can read it.
[[nodiscard]] Result<> write_login(const client::SessionOptions& login);

}  // namespace vcp::cli
