// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::cli {

/// A source file of the Python code that prepares packages, embedded at build time.
struct BundlerFile {
  std::string_view path;  ///< such as "vcp_bundler/packages/bundle.py"
  std::string_view content;
};

[[nodiscard]] std::span<const BundlerFile> bundler_files();

}  // namespace vcp::cli
