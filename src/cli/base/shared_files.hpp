// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::cli {

/// A data file of the Python package, embedded at build time so that both clients follow it.
struct SharedFile {
  std::string_view path;
  std::string_view content;
};

[[nodiscard]] std::span<const SharedFile> shared_files();

}  // namespace vcp::cli
