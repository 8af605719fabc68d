// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "program/settings.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::node {

/// Implements `vcp-node join`: redeems the invitation in VCP_INVITATION, installs this program with
/// the `settings` that `app` has parsed, and starts it as a service or in place of this process. A
/// machine that has joined already keeps its identity and does not use the invitation.
[[nodiscard]] Result<> join_mesh(CLI::App& app, Settings& settings, bool as_service,
                                 const wasm::CompilerProgram& compiler);

}  // namespace vcp::node
