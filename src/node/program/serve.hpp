// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>

#include "lifetime.hpp"
#include "recorder.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/node/agent.hpp"

namespace vcp::node {

enum class OnHangup : std::uint8_t { ignore, stop };

/// Runs the agent until a signal stops it or its lifetime ends. Reports its state to the recorder,
/// and to systemd if the program runs as a service.
[[nodiscard]] Result<> serve(asio::io_context& io, Agent& agent, Recorder& recorder,
                             OnHangup on_hangup, const Lifetime& lifetime);

}  // namespace vcp::node
