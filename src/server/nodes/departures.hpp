// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>

#include "engine/consumer.hpp"
#include "records/key_sweep.hpp"
#include "records/keys.hpp"

namespace vcp::server {

/// Keeps the last record of each removed node for as long as its results may be stored, so that it
/// can still be caught. A lease has only a name, which several nodes can have had in turn.
class DepartureRecorder final : public Consumer {
 public:
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void sweep(Transaction& transaction) override;

 private:
  [[nodiscard]] Result<> erase_outlived(Transaction& transaction);

  KeySweep sweep_{kDepartedKeys};
};

/// Returns the removed nodes of a name, by the time of their registration. `last_seen` says when
/// each left. Of those that releases before 0.7.0 removed, only the caught ones are known.
[[nodiscard]] Result<std::map<Time, model::Node>> former_nodes(const store::Backend& backend,
                                                               const NodeId& name);

}  // namespace vcp::server
