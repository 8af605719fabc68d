// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "postgresql/connection.hpp"
#include "postgresql/health.hpp"

namespace vcp::store {

/// Finds out whether a commit, an upload or a download that has failed would succeed now.
/// Uses the same table in the same way, and changes nothing.
[[nodiscard]] Result<> probe(Connection& connection, Work work);

}  // namespace vcp::store
