// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// Compares the folder given to `vcp receipts verify --out` with a receipt.
namespace vcp::cli {

/// Lists and hashes all files under a folder, except its result record.
[[nodiscard]] Result<std::vector<ListedFile>> list_received_files(const std::string& folder);

/// Describes how a folder differs from the files in a receipt, as far as that is known offline.
[[nodiscard]] std::string describe_folder_difference(const std::string& folder,
                                                     const json::Value& receipt);

}  // namespace vcp::cli
