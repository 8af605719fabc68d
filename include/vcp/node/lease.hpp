// SPDX-License-Identifier: Apache-2.0
#pragma once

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

}  // namespace vcp::node
