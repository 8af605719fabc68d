// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "records/training/records.hpp"

namespace vcp::server {

/// Fills in the defaults of a job that has `secure`, and returns what rules it out. Call it before
/// `target_clients` gets its default.
[[nodiscard]] std::vector<FieldError> settle_secure_terms(FlTerms& terms);

/// Returns the text whose hash the sites compare: the job's id, first model and settings.
[[nodiscard]] std::string write_charter(const FlJob& job, const Digest& first_model,
                                        const fl::PrivacyPlan* plan);

}  // namespace vcp::server
