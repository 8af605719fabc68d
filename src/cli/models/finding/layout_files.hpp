// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::cli {

/// The Python package's description of a model's files, embedded at build time.
struct LayoutFile {
  std::string_view path;
  std::string_view content;
};

[[nodiscard]] std::span<const LayoutFile> layout_files();

}  // namespace vcp::cli
