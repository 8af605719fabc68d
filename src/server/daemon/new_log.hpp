// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "daemon/identity/mesh_guard.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/note.hpp"

/// The commands that change the signing keys of the log of receipts. Both return the new verifier
/// keys.
namespace vcp::daemon {

/// Adds a key to `log.key`. A running server starts signing with it after its next restart.
[[nodiscard]] Result<std::vector<log::VerifierKey>> add_log_key(const MeshGuard::Options& options);

/// Ends the log and begins its successor. `database` is empty for a local store. No coordinator may
/// run in the data directory meanwhile; a leader that runs elsewhere is forced to step down.
[[nodiscard]] Result<std::vector<log::VerifierKey>> begin_new_log(MeshGuard::Options options,
                                                                  const std::string& database);

}  // namespace vcp::daemon
