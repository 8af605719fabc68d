// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace vcp::cli {

/// Returns the help of a command, which deploy/help_text.py reads too. A command's footer holds the
/// arguments of its example, and a group shows the examples of its first verbs.
[[nodiscard]] std::string format_help(const CLI::App& command);

}  // namespace vcp::cli
