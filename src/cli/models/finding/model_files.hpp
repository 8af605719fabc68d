// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "hub.hpp"
#include "vcp/base/result.hpp"

/// Finds the files of a model, which is a folder, an ONNX file or a name on huggingface.co.
namespace vcp::cli {

struct ModelFiles {
  std::string name;  ///< as the user gave it
  std::filesystem::path folder = {};
  FileSizes small = {};    ///< all of these are in the folder
  FileSizes weights = {};  ///< these may still have to be downloaded
  std::string graph = {};  ///< the file that the user named, if it was not a whole model
  bool is_from_hub = false;

  [[nodiscard]] bool has_on_disk(const std::string& path) const;
};

/// Finds the files that match these patterns, and downloads the small ones. Refuses a download that
/// is known to be incomplete. Warns of one that may be, or that has only the files of release
/// 0.3.0.
[[nodiscard]] Result<ModelFiles> find_model(const std::string& name,
                                            const std::vector<std::string>& small,
                                            const std::vector<std::string>& weights);

/// Finds and downloads the files that a program gets if it cannot plan. All count as small.
[[nodiscard]] Result<ModelFiles> find_unplanned_model(const std::string& name);

/// Estimates the memory for such a program, in MiB.
[[nodiscard]] Result<std::uint32_t> unplanned_memory_mb(const ModelFiles& model);

/// Downloads those of these weights that are missing, and returns whether there were any.
[[nodiscard]] Result<bool> fetch_weights(ModelFiles& model, const std::vector<std::string>& paths);

}  // namespace vcp::cli
