// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/endpoint.hpp"
#include "training/jobs.hpp"

namespace vcp::rest {

[[nodiscard]] std::string render_fl_job(const server::FlJobView& view);

/// Renders a round, including its clients and metrics unless the job is private.
[[nodiscard]] std::string render_fl_round(const server::FlJobView& view,
                                          const server::FlRound& round);

[[nodiscard]] std::string render_fl_update(const server::FlJob& job,
                                           const server::FlUpdate& update);

/// Defines the schemas of these three responses.
void define_fl_response_schemas(Endpoints& endpoints);

}  // namespace vcp::rest
