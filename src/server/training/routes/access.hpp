// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/state.hpp"
#include "training/jobs.hpp"
#include "vcp/http/message.hpp"

namespace vcp::rest {

/// Returns the job named in the path, if the caller may see it. An `fl_client` sees only the job of
/// its token, and a node only the jobs that it trains for.
[[nodiscard]] Result<server::FlJobView> find_fl_job(State& api, const http::Request& request);

/// Parses the round number in the path. Fails with `not_found` if it is not a positive integer.
[[nodiscard]] Result<std::uint64_t> fl_round_of(const http::Request& request);

}  // namespace vcp::rest
