// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "rest/endpoint.hpp"
#include "retries/steps/step.hpp"

/// The body of a retry, and the report in its response.
namespace vcp::rest {

/// Reads a body. One that has none of the options or is a whole submission is ignored. So is one
/// that is not JSON, but the report then warns of that.
[[nodiscard]] Result<server::RetryRequest> read_retry_request(std::string_view body);

/// Fails with `invalid` if the options choose rows that `set`, which may be null, does not have.
[[nodiscard]] Result<> check_chosen_rows(const server::RetryOptions& options,
                                         const model::SetPtr& set);

/// Fails with `invalid` if the set has no task with the highest of these indexes.
[[nodiscard]] Result<> check_chosen_indexes(std::span<const std::uint32_t> sorted,
                                            const model::Set& set);

/// Returns the report on the tasks submitted so far, or null for a plain retry that needs no
/// warning.
[[nodiscard]] const server::RetryReport* report_to_show(const server::RetryRequest& asked);

/// Adds that report to the JSON of a task.
[[nodiscard]] std::string with_retry_report(std::string task, const server::RetryRequest& asked);

void define_retry_schemas(Endpoints& endpoints);

}  // namespace vcp::rest
