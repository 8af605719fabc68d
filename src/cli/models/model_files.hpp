// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The inputs and the memory that the inference program needs for a model.
struct ModelFiles {
  std::vector<std::string> files = {};  ///< in the form of `--file`, NAME=PATH
  std::uint32_t memory_mb = 0;
};

/// Finds the files of a model, which is a folder or a name on huggingface.co. The Python package
/// chooses the same files and memory, so that both clients submit equal tasks.
[[nodiscard]] Result<ModelFiles> find_model(const std::string& model);

}  // namespace vcp::cli
