// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "api/session.hpp"

namespace vcp::cli {

/// Cancels the tasks of a list, such as "/tasks?status=pending&tag=a%3Db", and returns their ids.
[[nodiscard]] Result<std::vector<std::string>> cancel_listed_tasks(Session& session,
                                                                   const std::string& list);

}  // namespace vcp::cli
