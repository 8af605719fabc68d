// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <iosfwd>

#include "settings.hpp"
#include "vcp/base/result.hpp"

namespace vcp::node {

/// Implements `vcp-node status`: prints what the node with these settings has run, for whom, for
/// how long, and at what cost. Works whether or not the node is running.
[[nodiscard]] Result<> print_status(const Settings& settings, bool as_json, std::ostream& out);

}  // namespace vcp::node
