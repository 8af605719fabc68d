// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "task_result.hpp"

namespace vcp::cli::exec {

/// Returns whether standard output is as after `> file`: an empty regular file that is not appended
/// to. Only then can a file in the sandbox stand for it, so that the program may seek.
[[nodiscard]] bool is_output_an_empty_file();

/// Warns if the program could not seek in its output, although a local run could have.
void warn_of_failed_seek(const Journal& journal);

/// Writes the program's output, and leaves a file's position where the program left it.
[[nodiscard]] Result<> write_output(const TaskResult& result);

}  // namespace vcp::cli::exec
