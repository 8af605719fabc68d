// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "daemon/identity/mesh_guard.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

/// Copies the mesh in the data directory into an empty database, for `store = "postgresql://…"`, or
/// the mesh in the database into a data directory that has none. Whatever was copied is read again
/// and compared, by the digest of all records, which is returned; after that the original can no
/// longer be started by mistake. No coordinator may run meanwhile.
[[nodiscard]] Result<Digest> move_in(MeshGuard& guard, const std::string& database);
[[nodiscard]] Result<Digest> move_out(MeshGuard& guard, const std::string& database);

}  // namespace vcp::daemon
