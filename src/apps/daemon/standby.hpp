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

/// Stands by until this coordinator leads; null if told to stop before. Meanwhile it answers
/// /healthz, /readyz and /metrics, and tells whoever asks for more where the leader is. `url` is
/// where others find this coordinator; if empty, where it listens. `options` get the port that was
/// taken, so that it stays the same.
[[nodiscard]] Result<std::unique_ptr<store::SharedStore::Lead>> stand_by(
    store::SharedStore& store, http::ServerOptions& options, std::string url,
    Supervisor& supervisor);

/// For /metrics, of those who stand by and of the leader.
[[nodiscard]] std::string lead_metrics(bool leads, std::uint64_t position);

}  // namespace vcp::daemon
