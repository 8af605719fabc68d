// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/session.hpp"
#include "base/exit.hpp"

namespace vcp::cli {

/// Prints a set with the summary of its tasks: as further rows of its table, or with `as_json` as
/// its member `summary`. Doubt, and the reason why it waits, go to standard error.
[[nodiscard]] Result<Exit> print_set_with_summary(Session& session, const std::string& id,
                                                  bool as_json);

}  // namespace vcp::cli
