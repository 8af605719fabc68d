// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "records/training/records.hpp"
#include "rest/endpoint.hpp"

/// The declarations that a job with privacy for each record needs. Clients that do not know the
/// option ignore it in the job, so they are turned away before they can train without noise.
namespace vcp::rest {

struct ClaimedEpsilon {
  static Parsed<double> parse(std::string_view text);
  static Schema schema();
};

inline constexpr Parameter kRecordPrivacy{
    "record_privacy", param::Flag{},
    "Declares that the client follows the job's `record_privacy`. Such a job requires it."};
inline constexpr Parameter kRecordEpsilon{
    "record_epsilon", ClaimedEpsilon{},
    "What the client claims to have spent on this job, including this update. Required if the job "
    "has `record_privacy`, and refused otherwise."};

/// Fails with `invalid` if the job needs kRecordPrivacy and the query lacks it.
[[nodiscard]] Result<> check_declared(const Query& query, const server::FlTerms& terms);

/// Returns an update's kRecordEpsilon, or 0 if the job has no privacy for each record.
[[nodiscard]] Result<double> read_claim(const Query& query, const server::FlTerms& terms);

}  // namespace vcp::rest
