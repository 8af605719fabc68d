// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

/// The `rm` subcommands for tasks, sets and blobs, which let owners free space.
namespace vcp::cli {

void add_tasks_rm(CLI::App& tasks, Commands& commands);
void add_sets_rm(CLI::App& sets, Commands& commands);
void add_blobs_rm(CLI::App& blobs, Commands& commands);

}  // namespace vcp::cli
