// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "postgresql/health.hpp"

namespace vcp::store {

/// Tests whether a failed commit, upload or download would succeed now. Accesses the same table in
/// the same way, but changes nothing.
[[nodiscard]] Result<> probe(Connection& connection, Work work);

}  // namespace vcp::store
