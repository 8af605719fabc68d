// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// Creates an error from the database's message and SQLSTATE, if any. The code is `no_space` if the
/// database is out of space, and `unavailable` otherwise.
[[nodiscard]] std::unexpected<Error> database_error(std::string_view message,
                                                    std::string_view sqlstate = {});

/// Returns true if the error came from `database_error` rather than, say, from the local disk.
[[nodiscard]] bool is_database_error(const Error& error);

/// Removes the addresses of the database servers, which should appear only in the log.
[[nodiscard]] Error for_clients(Error error);

/// Returns the error for a change that was committed with a warning. The database warns when it
/// stops waiting for its synchronous standby.
[[nodiscard]] std::unexpected<Error> standby_did_not_confirm();

/// Returns the error for any operation attempted after leadership was lost.
[[nodiscard]] std::unexpected<Error> leadership_lost();

}  // namespace vcp::store
