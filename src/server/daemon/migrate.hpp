// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "daemon/identity/mesh_guard.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

/// move_in() copies the mesh from the data directory into an empty PostgreSQL database. move_out()
/// copies it from the database into a data directory that has no mesh. Both read the copy back,
/// compare it with the original, and return the digest of all records. Afterwards, the original can
/// no longer be started by mistake. No coordinator may run during the move.
[[nodiscard]] Result<Digest> move_in(MeshGuard& guard, const std::string& database);
[[nodiscard]] Result<Digest> move_out(MeshGuard& guard, const std::string& database);

}  // namespace vcp::daemon
