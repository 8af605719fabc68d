// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "base/exit.hpp"
#include "selection.hpp"

namespace vcp::cli::exports {

/// Exports the selected tasks to a folder. Prints the hash to cite to standard output, and to
/// standard error what the folder lacks and discloses.
[[nodiscard]] Result<Exit> export_folder(const Sessions& sessions, const Selection& selection,
                                         const std::string& path);

}  // namespace vcp::cli::exports
