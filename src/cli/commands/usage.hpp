// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares `vcp usage`, which shows how much each owner stores.
void add_usage(CLI::App& app, Commands& commands);

}  // namespace vcp::cli
