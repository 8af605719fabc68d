// SPDX-License-Identifier: Apache-2.0
#include "cache_directory.hpp"

#include <cstdlib>

#include "vcp/base/try.hpp"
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

Result<fs::path> state_directory() {
  const char* const state = std::getenv("XDG_STATE_HOME");
  const bool is_set = state != nullptr && *state != '\0';
  VCP_TRY_ASSIGN(const std::string base, expand_home(is_set ? state : "~/.local/state"));
  return fs::path(base) / "ambient-vcp";
}

}  // namespace vcp::cli
