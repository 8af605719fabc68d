// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>

#include "recorder.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/node/agent.hpp"

namespace vcp::node {

/// Runs the agent until a signal stops it. Reports its state to the recorder, and to systemd if the
/// program runs as a service.
[[nodiscard]] Result<> serve(asio::io_context& io, Agent& agent, Recorder& recorder);

}  // namespace vcp::node
