// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares `vcp circuits compile`, which needs no server.
void add_compile(CLI::App& circuits, Commands& commands);

}  // namespace vcp::cli
