// SPDX-License-Identifier: Apache-2.0
#include "cache_directory.hpp"

#include <cstdlib>

#include "vcp/config/paths.hpp"

namespace vcp::cli {

namespace fs = std::filesystem;

Result<fs::path> cache_directory() {
  if (const char* cache = std::getenv("XDG_CACHE_HOME"); cache != nullptr && *cache != '\0') {
    return expand_home(fs::path(cache) / "ambient-vcp");
  }
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != '\0') {
    return fs::path(home) / ".cache" / "ambient-vcp";
  }
  return fail(Code::io, "cannot locate the cache directory: set XDG_CACHE_HOME or HOME");
}

}  // namespace vcp::cli
