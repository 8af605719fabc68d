// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "api/session.hpp"
#include "command.hpp"

/// Shows the attempts of a task.
namespace vcp::cli {

/// Prints a table of the attempts, followed by the last lines of each log.
[[nodiscard]] Result<Exit> print_timeline(Session& session, const CommonArguments& arguments);

/// Prints the whole log that is kept of the attempt with this number.
[[nodiscard]] Result<Exit> print_attempt_log(Session& session, const std::string& task,
                                             std::uint32_t number);

}  // namespace vcp::cli
