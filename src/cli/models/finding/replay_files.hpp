// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Returns whether a task had these files of a model, given in the form of `--file`.
using HadFiles = std::function<bool(const std::vector<std::string>&)>;

/// Finds the files of a model that an earlier task had, in the form of `--file`. Its receipt has
/// only their hash and total size, so `had` is asked about each selection of `size` bytes.
[[nodiscard]] Result<std::vector<std::string>> find_files_of_task(const std::string& model,
                                                                  std::uint64_t size,
                                                                  const HadFiles& had);

}  // namespace vcp::cli
