// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace vcp::cli {

/// Which files make a model, and how items are batched. The values come from model_files.json of
/// the Python package, so that both clients submit equal tasks.
struct ModelLayout {
  std::string planning_export;  ///< a program that exports this understands plans and batches

  // Patterns for the files that such a program may get. No other file is ever sent.
  std::vector<std::string> small_files;
  std::vector<std::string> weights;

  // The files and the memory for any other program.
  std::vector<std::string> unplanned_small_files;
  std::string unplanned_weights;
  std::uint64_t searched_header_bytes = 0;  ///< the part of the weights that shows their types

  std::uint64_t working_memory_mb = 0;  ///< for the tokenizer, the input and intermediate results
  std::uint64_t max_memory_mb = 0;
  std::uint64_t planning_memory_factor = 0;    ///< memory for each byte of a plan's files
  std::uint64_t large_item_memory_factor = 0;  ///< the same for an item beyond a batch's size
  std::uint64_t max_outline_bytes = 0;
  std::uint64_t max_batch_bytes = 0;
  std::uint64_t max_batch_items = 0;  ///< few enough for a task's parameters to name them all
  std::uint64_t max_tags = 0;         ///< of a task
};

[[nodiscard]] const ModelLayout& model_layout();

/// Returns whether a path is valid in a task, and matches one of the patterns as in a shell.
[[nodiscard]] bool matches_pattern(const std::string& path,
                                   const std::vector<std::string>& patterns);

}  // namespace vcp::cli
