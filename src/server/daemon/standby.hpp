// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "supervisor.hpp"
#include "vcp/base/result.hpp"
#include "vcp/http/server.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {

/// Waits until this coordinator becomes the leader. Returns null if a stop is requested first.
/// Meanwhile, serves /healthz and /metrics, and responds to all other requests with the leader's
/// URL. `url` is this coordinator's public URL; if it is empty, the listen address is used. The
/// port that was bound is written to `options`, so that it stays the same after the election.
[[nodiscard]] Result<std::unique_ptr<store::SharedStore::Leadership>> stand_by(
    store::SharedStore& store, http::ServerOptions& options, std::string url,
    Supervisor& supervisor);

/// Returns the leadership metrics, which both leaders and standbys serve on /metrics.
[[nodiscard]] std::string lead_metrics(bool leads, std::uint64_t position);

}  // namespace vcp::daemon
