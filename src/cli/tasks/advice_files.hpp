// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::cli {

/// The Python package's list of advice on failures, embedded at build time.
struct AdviceFile {
  std::string_view path;
  std::string_view content;
};

[[nodiscard]] std::span<const AdviceFile> advice_files();

}  // namespace vcp::cli
