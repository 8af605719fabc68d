// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "command.hpp"
#include "json/responses.hpp"
#include "session.hpp"

namespace vcp::cli {

/// Waits for a set to end, even across server restarts, and shows its progress.
[[nodiscard]] Result<SetInfo> wait_for_set_end(Session& session, const std::string& set);

/// Does the same, and lists the first failed tasks on standard error. Returns Exit::failure unless
/// all tasks completed.
[[nodiscard]] Result<Exit> wait_for_set(Session& session, const std::string& set);

}  // namespace vcp::cli
