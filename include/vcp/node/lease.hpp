// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/base/checkpoint.hpp"
#include "vcp/model/protocol/node.hpp"

namespace vcp::node {

using protocol::Capabilities;
using protocol::FollowedLog;
using protocol::Heartbeat;
using protocol::HeartbeatReply;
using protocol::Lease;
using protocol::LogPart;
using protocol::ProofOrder;
using protocol::Registration;
using protocol::Renewal;
using protocol::Report;
using protocol::Settlement;
using protocol::Telemetry;
using protocol::TrainingOrder;

/// Returns the state from which the lease continues, or null if its program starts.
[[nodiscard]] inline const protocol::LeasedState* start_of(const Lease& lease) {
  return lease.stretch && lease.stretch->from ? &*lease.stretch->from : nullptr;
}

[[nodiscard]] inline Checkpoint checkpoint_of(const protocol::LeasedState& state) {
  return {.gas = state.gas, .hash = state.hash};
}

/// Returns the gas that the program used before this lease.
[[nodiscard]] inline std::uint64_t gas_before(const Lease& lease) {
  const protocol::LeasedState* const start = start_of(lease);
  return start == nullptr ? 0 : start->gas;
}

}  // namespace vcp::node
