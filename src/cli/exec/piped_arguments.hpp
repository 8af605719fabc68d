// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call.hpp"
#include "task_result.hpp"

/// Sends what a shell passes as `<(COMMAND)`.
namespace vcp::cli::exec {

/// Reads each pipe that an argument names to its end, and makes its content a file of the call.
/// The sandbox keeps /dev/fd for the program's own descriptors, so the argument gets the name that
/// Linux also has for it, below /proc/self/fd.
[[nodiscard]] Result<> take_piped_arguments(Call& call);

/// Warns if the result quotes such a name, where a local run would have quoted the shell's.
void warn_of_renamed_pipes(const Call& call, const TaskResult& result);

}  // namespace vcp::cli::exec
