// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// Makes an error of the database's message and its SQLSTATE, if it sent one. The code is
/// `no_space` if the database has no room, and otherwise `unavailable`.
[[nodiscard]] std::unexpected<Error> database_error(std::string_view message,
                                                    std::string_view sqlstate = {});

/// Returns whether `database_error` made the error, and not, say, the local disk.
[[nodiscard]] bool is_database_error(const Error& error);

/// Removes the addresses of the database's servers, which only the log should have.
[[nodiscard]] Error for_clients(Error error);

/// The error of a change that the database made with a warning. It warns if it stops waiting for
/// its synchronous standby.
[[nodiscard]] std::unexpected<Error> standby_did_not_confirm();

/// The error of everything that a coordinator tries after it has lost the lead.
[[nodiscard]] std::unexpected<Error> lead_lost();

}  // namespace vcp::store
