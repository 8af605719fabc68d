// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/session.hpp"

namespace vcp::cli {

/// Returns `servers`, the session's own URLs, unless they are on loopback and the coordinator knows
/// an address that other machines can reach. Warns if it does not.
[[nodiscard]] std::string address_for_nodes(Session& session, const std::string& servers);

/// Returns what is wrong with a list of URLs, or "" if it is valid. Suits the check of an option.
[[nodiscard]] std::string urls_problem(const std::string& text);

}  // namespace vcp::cli
