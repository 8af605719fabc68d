// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/endpoint.hpp"
#include "training/jobs.hpp"

namespace vcp::rest {

inline constexpr Roles kFlReaders{Role::admin, Role::submitter, Role::reader, Role::fl_client};

inline constexpr Parameter kFlJobId{"id", param::Id<FlJobId>{}, "The job's id."};

/// Returns the job named in the path, if the caller may see it. An `fl_client` sees only the job of
/// its token, and a node only the jobs that it trains for.
[[nodiscard]] Result<server::FlJobView> find_fl_job(State& api, const http::Request& request);

}  // namespace vcp::rest
