// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "command.hpp"
#include "session.hpp"

namespace vcp::cli {

/// Waits for a set to end, even across server restarts, and shows its progress. Returns
/// Exit::failure unless all tasks completed, and lists the first failed tasks on standard error.
[[nodiscard]] Result<Exit> wait_for_set(Session& session, const std::string& set);

}  // namespace vcp::cli
