// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/coordinator/fl_jobs.hpp"

namespace vcp::api {

[[nodiscard]] std::string render_fl_job(const coordinator::FlJobView& view);

/// Renders a round, including its clients and metrics unless the job is private.
[[nodiscard]] std::string render_fl_round(const coordinator::FlJobView& view,
                                          const coordinator::FlRound& round);

[[nodiscard]] std::string render_fl_update(const coordinator::FlJob& job,
                                           const coordinator::FlUpdate& update);

}  // namespace vcp::api
