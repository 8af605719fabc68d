// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::rest {

/// A file of the web page, embedded in the executable at build time.
struct WebFile {
  std::string_view path;  ///< the URL path, such as "/web/page.js"
  std::string_view content;
};

[[nodiscard]] std::span<const WebFile> web_files();

}  // namespace vcp::rest
