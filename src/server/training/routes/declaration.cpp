// SPDX-License-Identifier: Apache-2.0
#include "declaration.hpp"

#include <string>

#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr double kGreatestClaim = 1e6;

constexpr const char* kUndeclared =
    "missing: this job has record_privacy, so its clients must add noise themselves; in Python, "
    "use ambient_vcp.privacy of release 0.4.0 or later";

}  // namespace

Parsed<double> ClaimedEpsilon::parse(std::string_view text) {
  const double epsilon = parse_number<double>(text).value_or(-1);
  if (epsilon >= 0 && epsilon <= kGreatestClaim) return epsilon;
  return std::unexpected("must be a number from 0 to 1000000");
}

Schema ClaimedEpsilon::schema() { return Schema::number().at_least(0).at_most(kGreatestClaim); }

Result<> check_declared(const Query& query, const server::FlTerms& terms) {
  VCP_TRY_ASSIGN(const bool is_declared, query.get(kRecordPrivacy));
  if (is_declared || !terms.record_privacy) return {};
  return fail_field("?record_privacy", kUndeclared);
}

Result<double> read_claim(const Query& query, const server::FlTerms& terms) {
  VCP_TRY_ASSIGN(const auto claim, query.get(kRecordEpsilon));
  if (claim.has_value() == terms.record_privacy.has_value()) return claim.value_or(0);
  return fail_field("?record_epsilon", claim ? "needs a job with record_privacy" : kUndeclared);
}

}  // namespace vcp::rest
