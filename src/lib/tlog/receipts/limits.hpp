// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "comparisons.hpp"
#include "member.hpp"

namespace vcp::log {

/// Compares the limits of a request with those of a receipt. A limit that is null was left out of
/// the submission, and must have its default. One that is missing is not known, so the result is
/// `impossible` unless another limit differs.
[[nodiscard]] Comparison compare_limits(Member given, Member receipt);

}  // namespace vcp::log
