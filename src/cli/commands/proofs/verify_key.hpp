// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/command.hpp"

namespace vcp::cli {

/// Declares `vcp circuits verify-key`.
void add_verify_key(CLI::App& circuits, Commands& commands);

}  // namespace vcp::cli
