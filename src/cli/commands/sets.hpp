// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares `vcp sets` and its subcommands.
void add_sets(CLI::App& app, Commands& commands);

}  // namespace vcp::cli
