// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <vector>

#include "folder_writer.hpp"
#include "report.hpp"
#include "selection.hpp"

namespace vcp::cli::exports {

/// Saves the content that the rows' receipts name, and the readable copies of their results.
/// Returns a gap for each part that the coordinator no longer has, or does not hand out.
[[nodiscard]] Result<std::vector<Finding>> save_content(const Sessions& sessions,
                                                        std::span<const Row> rows,
                                                        FolderWriter& writer);

}  // namespace vcp::cli::exports
