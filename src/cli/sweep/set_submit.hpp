// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares `vcp sets submit`, which runs one program as a parameter sweep, with a task for each
/// combination of parameters.
void add_set_submit(CLI::App& sets, Commands& commands);

}  // namespace vcp::cli
