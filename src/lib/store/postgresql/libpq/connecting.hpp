// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <functional>
#include <memory>

#include "database_url.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// A callback invoked periodically while the database is not responding, with the time waited so
/// far. Returns true to keep waiting.
using WaitPolicy = std::function<bool(std::chrono::steady_clock::duration silence)>;

struct FinishConnection {
  void operator()(PGconn* connection) const { PQfinish(connection); }
};
using LibpqConnection = std::unique_ptr<PGconn, FinishConnection>;

/// Connects to the server that accepts writes. Unlike libpq, which tries addresses sequentially,
/// this overlaps the attempts (as in RFC 8305), so a dead address costs little time. Tries `last`
/// first if the URL still resolves to it, and sets `last` to the server that it connected to.
[[nodiscard]] Result<LibpqConnection> connect_to_primary(const DatabaseUrl& url, Endpoint& last,
                                                         const WaitPolicy& wait_policy);

}  // namespace vcp::store
