// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "records/nodes.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Picks the refereed quorums that are repeated although they agree. The choice is made after all
/// results have arrived, so no node can know about it when it answers.
///
/// A quarter of the budget goes to all quorums alike, and nothing can use that part up. The rest
/// goes to nodes with short records and to tasks that were drawn repeatedly.
class Auditor {
 public:
  Auditor(const Settings& settings, Random& random, const Nodes& nodes);

  /// Decides whether to audit a task whose results agree. Call this once for each task or stretch.
  [[nodiscard]] bool picks(const Task& task, std::uint32_t redraws);

 private:
  [[nodiscard]] double suspicion(const Task& task, std::uint32_t redraws) const;

  const Settings& settings_;
  Random& random_;
  const Nodes& nodes_;
  double savings_;  // The audits that the rest of the budget still allows.
};

}  // namespace vcp::scheduler
