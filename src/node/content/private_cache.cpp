// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/private_cache.hpp"

#include <system_error>

#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

Result<fs::path> prepare_private_cache(const fs::path& data_dir) {
  fs::path cache = data_dir / "compiled";
  std::error_code ignored;
  const fs::file_status status = fs::symlink_status(cache, ignored);
  const fs::perms of_others =
      status.permissions() & (fs::perms::group_write | fs::perms::others_write);
  // Without a cache's key, the folder may be one of the user's own.
  if (fs::is_directory(status) && of_others != fs::perms::none &&
      fs::exists(cache / "key", ignored)) {
    spdlog::warn("{} can be written by other users, so its machine code is discarded",
                 cache.string());
    VCP_TRY(remove_path(cache));
  }
  return cache;
}

}  // namespace vcp::node
