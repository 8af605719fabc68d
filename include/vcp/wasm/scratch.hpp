// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace vcp::wasm {

/// The most input files and directories that a command with scratch space may have. It can change
/// all of them, so each takes the host's memory, and valid paths can imply millions of directories.
inline constexpr std::size_t kMaxScratchInputNames = 50'000;

/// Returns the reason why a command with these input paths cannot have scratch space, or "".
[[nodiscard]] std::string scratch_input_problem(std::vector<std::string_view> paths);

/// Returns the same for a list of files that have a `path`.
template <class Files>
[[nodiscard]] std::string scratch_input_problem(const Files& files) {
  std::vector<std::string_view> paths;
  paths.reserve(files.size());
  for (const auto& file : files) paths.emplace_back(file.path);
  return scratch_input_problem(std::move(paths));
}

}  // namespace vcp::wasm
