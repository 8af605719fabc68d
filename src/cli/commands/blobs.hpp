// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares `vcp blobs`, which lists and deletes uploaded files.
void add_blobs(CLI::App& app, Commands& commands);

}  // namespace vcp::cli
