// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include "cli/command.hpp"
#include "cli/session.hpp"

namespace vcp::cli {

/// Waits for the end of a task, of which `submitted` is what is known, and writes its output to
/// standard output, or the task as JSON; the files that it wrote into the folder, if one is named;
/// its log and the reason of a failure to standard error. `inputs` are the task's files on this
/// machine, which are not removed from the folder.
[[nodiscard]] Result<Exit> deliver(Session& session, std::string submitted, bool as_json,
                                   const std::string& folder,
                                   const std::set<std::string>& inputs = {});

}  // namespace vcp::cli
