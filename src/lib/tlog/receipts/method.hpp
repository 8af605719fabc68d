// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "member.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

/// Determines from a receipt's `answers` and `verification` members how its result was checked.
namespace vcp::log {

inline constexpr std::int64_t kNextSegmentExitCode = 75;

/// Returns 0 and the codes in `list`, which may be missing or null. Returns nullopt if it is
/// malformed.
[[nodiscard]] std::optional<std::set<std::int64_t>> read_success_codes(Member list);

/// Returns the accepted entries of `answers`, grouped by rank.
[[nodiscard]] std::map<std::int64_t, std::vector<Member>> accepted_answers(Member receipt);

/// Checks that the version is known and that `answers` supports the result. Fails with `invalid`.
[[nodiscard]] Result<> check_consistency(Member receipt);

[[nodiscard]] Assurance level_of(Member receipt);

/// Returns whether the verification is at least as strict as `asked`, and was carried out.
[[nodiscard]] bool is_verified_as_asked(Member asked, Member receipt);

}  // namespace vcp::log
