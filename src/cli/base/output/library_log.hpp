// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace vcp::cli {

/// Makes the warnings that libraries log look like those of vcp, and drops their lesser messages.
/// By default they would go to standard output, and so become part of a program's result.
void print_library_warnings();

}  // namespace vcp::cli
