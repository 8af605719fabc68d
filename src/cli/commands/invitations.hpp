// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Adds `invite`, `invitations` and `uninvite` to the group `vcp nodes`.
void add_invitations(CLI::App& nodes, Commands& commands);

}  // namespace vcp::cli
