// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <type_traits>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Creates a private temporary folder, calls `use` with its path, and removes it with its contents.
/// Returns the Result that `use` returns.
template <class Use>
[[nodiscard]] std::invoke_result_t<Use, const std::string&> with_temporary_folder(
    const std::string& prefix, Use use) {
  std::error_code error;
  std::string folder = std::filesystem::temp_directory_path(error) / (prefix + "-XXXXXX");
  if (error || ::mkdtemp(folder.data()) == nullptr) {
    return fail(Code::io, "cannot create a temporary directory");
  }
  auto result = use(folder);
  std::filesystem::remove_all(folder, error);
  return result;
}

}  // namespace vcp::cli
