// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "vcp/base/result.hpp"

namespace vcp::node {

/// The folders of the directory that the nodes of one user share.
struct SharedDir {
  std::filesystem::path downloads;
  std::filesystem::path compiled;
};

/// Creates what is missing, and returns paths without links. Nodes run the machine code that they
/// find there, so this warns and returns empty paths if another user than root could write to one
/// of the folders, or replace any folder or link on the way to them.
[[nodiscard]] Result<SharedDir> open_shared_dir(const std::filesystem::path& given);

}  // namespace vcp::node
