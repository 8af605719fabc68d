// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/kept_log.hpp"
#include "vcp/node/lease.hpp"

namespace vcp::node {

/// Puts a program's log into its report, as the text that the coordinator will serve.
void set_log(Report& report, KeptLog log);

/// Converts the report for a coordinator of release 0.2.0 or earlier, which rejects `log_cut`. The
/// cut is marked by a line in the log, so that the end is kept and readers can see the gap.
[[nodiscard]] Report without_log_cut(Report report);

}  // namespace vcp::node
