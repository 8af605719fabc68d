// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "daemon/identity/mesh_guard.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

struct ContentMove {
  std::string bucket;    ///< a URL
  std::string database;  ///< empty if the records are in the data directory
  bool is_inward = true;
  std::uint64_t cache_bytes = 0;  ///< the limit on files that only pass through the data directory
  bool accept_data_loss = false;  ///< whether to finish without missing or damaged content
};

/// Moves the content from the data directory or the database into the bucket, or back. Checks every
/// copy against its digest before it gives up the original, and continues an interrupted move. A
/// move out of the bucket deletes nothing there. No coordinator may run meanwhile.
[[nodiscard]] Result<> move_content(MeshGuard& guard, const ContentMove& move);

}  // namespace vcp::daemon
