// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares the `vcp circuits` subcommands that create keys. They need no server.
void add_setup(CLI::App& circuits, Commands& commands);

}  // namespace vcp::cli
