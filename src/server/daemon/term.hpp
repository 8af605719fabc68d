// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "daemon/authority/auto_tls.hpp"
#include "daemon/identity/mesh_guard.hpp"
#include "daemon/settings/options.hpp"
#include "lifecycle.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {

/// The configuration that this process was started with.
struct Configuration {
  const Settings& settings;
  http::ServerOptions server;
  server::Options coordinator;
  const WitnessOptions& witnesses;
  const client::GuardedHttp::Options& webhooks;
  const wasm::CompilerProgram& compiler_program;
  Supervisor& supervisor;
  AutoTls* auto_tls;  ///< null without that setting

  [[nodiscard]] std::optional<rest::Authority> authority() const {
    return auto_tls != nullptr ? auto_tls->authority() : std::nullopt;
  }
};

/// Loads the mesh from the store, and serves it until the process is asked to stop or loses the
/// lead. `shared` and `lead` are null unless the store is shared.
[[nodiscard]] Result<StopReason> serve_term(const Configuration& configuration, MeshGuard& guard,
                                            store::Backend& backend,
                                            const store::SharedStore* shared,
                                            store::SharedStore::Leadership* lead);

}  // namespace vcp::daemon
