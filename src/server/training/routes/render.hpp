// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "rest/endpoint.hpp"
#include "state/training/jobs.hpp"

namespace vcp::rest {

[[nodiscard]] std::string render_fl_job(const server::FlJobView& view, bool for_client = false);

/// Renders a round, including its clients and metrics unless the job is private. If `only_client`
/// is set, leaves out what that client must not learn about the others.
[[nodiscard]] std::string render_fl_round(const server::FlJobView& view, server::FlRound round,
                                          std::vector<server::FlEvaluation> evaluations,
                                          const std::optional<std::string>& only_client);

[[nodiscard]] std::string render_fl_update(const server::FlJob& job, const server::FlUpdate& update,
                                           const std::vector<std::string>& ignored_metrics = {});

[[nodiscard]] std::string render_fl_site(const server::FlSite& site);

[[nodiscard]] std::string render_fl_instructions(const server::FlInstructions& instructions,
                                                 std::string_view client);

/// Defines the schemas of these responses.
void define_fl_response_schemas(Endpoints& endpoints);

}  // namespace vcp::rest
