// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "engine/transaction.hpp"
#include "vcp/scheduler/finding.hpp"

/// Applies the coordinator's own runs to tasks that have completed.
namespace vcp::server {

/// Notes the finding in its task, and catches the nodes that it blames.
void record_finding(Transaction& transaction, const scheduler::Finding& finding);

/// Returns the findings on the owner's other tasks that are the same run as `task`, seed included,
/// and whose results are certainly wrong. Blocks on disk I/O.
[[nodiscard]] std::vector<scheduler::Finding> find_refuted_results(const Views& views,
                                                                   const model::Task& task,
                                                                   const scheduler::OwnResult& own);

}  // namespace vcp::server
