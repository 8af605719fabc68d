// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include "api/session.hpp"
#include "base/exit.hpp"

namespace vcp::cli {

/// Waits for a task to end and writes out its result. `submitted` is the task's last known JSON.
/// The output, or the task as JSON, goes to standard output; the log and any failure reason go to
/// standard error; and the task's files go to `folder`, unless that is empty. `inputs` are the
/// task's local input files, which are never removed from the folder.
[[nodiscard]] Result<Exit> deliver(Session& session, std::string submitted, bool as_json,
                                   const std::string& folder,
                                   const std::set<std::string>& inputs = {});

}  // namespace vcp::cli
