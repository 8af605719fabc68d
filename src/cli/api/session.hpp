// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "vcp/client/session.hpp"

namespace vcp::cli {

using client::Session;

/// Makes the session wait for an unreachable coordinator instead of failing. Each outage is
/// reported once on standard error, followed by `why`, which says what continues in the meantime.
void wait_when_unreachable(Session& session, std::string why,
                           std::optional<std::chrono::seconds> limit = {});

}  // namespace vcp::cli
