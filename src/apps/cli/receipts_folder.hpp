// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// The folder of `vcp receipts verify --out`.
namespace vcp::cli {

/// Lists and hashes all files below a folder, except the folder's own record of results.
[[nodiscard]] Result<std::vector<ListedFile>> list_received_files(const std::string& folder);

/// Says what can be told offline about how a folder differs from the files of a receipt.
[[nodiscard]] std::string describe_folder_difference(const std::string& folder,
                                                     const json::Value& receipt);

}  // namespace vcp::cli
