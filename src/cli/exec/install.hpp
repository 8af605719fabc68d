// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "api/connection.hpp"

namespace vcp::cli::exec {

/// Writes a script for each module into a folder, under the tool's name. It calls `vcp exec` with
/// the present server and with `flags`, which are shell words. It never contains a token.
[[nodiscard]] Result<> install_tools(const std::string& folder,
                                     const std::vector<std::string>& modules,
                                     const ConnectionSettings& settings, const std::string& flags);

}  // namespace vcp::cli::exec
