// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "breaker.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/agent.hpp"

namespace vcp::node {

/// Watches the machine, and decides whether its health and its owner's limits allow work.
/// Thread-safe.
class MachineWatch {
 public:
  /// The arguments must outlive this object.
  MachineWatch(const AgentOptions& options, Machine& machine, const Clock& clock);

  /// Measures the machine. Returns true if that has changed the result of paused().
  bool sample();

  /// Returns why the node takes no work, or an empty string.
  [[nodiscard]] std::string paused() const;

  /// These count the runs that the machine has or has not managed.
  void succeeded();
  void failed();

  /// Returns how many of the `wanted` leases the node may request while it holds `unfinished` ones.
  [[nodiscard]] std::uint32_t admits(std::uint32_t wanted, std::uint32_t unfinished) const;

  /// Returns what a heartbeat says about the machine, which leaves out the network.
  [[nodiscard]] Telemetry telemetry() const;

 private:
  const Schedule& schedule_;
  Machine& machine_;
  const Clock& clock_;

  mutable Mutex mutex_;
  Breaker breaker_ VCP_GUARDED_BY(mutex_);
  Sample sample_ VCP_GUARDED_BY(mutex_);
  double others_cpu_percent_ VCP_GUARDED_BY(mutex_) = 100;
  std::string paused_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::node
