// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <functional>
#include <memory>

#include "postgresql/database_url.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// Asked from time to time while the database is silent, with the length of the silence. Returns
/// whether to keep waiting.
using Patience = std::function<bool(std::chrono::steady_clock::duration silence)>;

struct FinishConnection {
  void operator()(PGconn* connection) const { PQfinish(connection); }
};
using LibpqConnection = std::unique_ptr<PGconn, FinishConnection>;

/// Connects to the server that accepts writes. libpq would try the addresses one after the other;
/// here the attempts overlap (as in RFC 8305), so that a dead address costs little time. `last` is
/// tried first if the URL still leads to it, and is set to the server that answered.
[[nodiscard]] Result<LibpqConnection> connect_to_primary(const DatabaseUrl& url, Endpoint& last,
                                                         const Patience& patience);

}  // namespace vcp::store
