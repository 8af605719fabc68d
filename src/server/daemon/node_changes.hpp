// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "state/events/event_log.hpp"
#include "vcp/base/async.hpp"

namespace vcp::daemon {

using NumberedEvents = std::vector<std::pair<std::uint64_t, server::Event>>;

/// Summarizes node status changes as one line per status, naming the first few nodes: "node is
/// offline: garage", "1204 nodes are online: a1, a2, a3, a4, a5 and 1199 more".
[[nodiscard]] std::vector<std::string> describe_nodes(const NumberedEvents& events);

/// Logs node status changes until the event loop stops. Writes at most a few lines per second,
/// however many nodes change together, as they do after the coordinator restarts.
[[nodiscard]] Async<void> log_nodes(const server::EventLog& events);

}  // namespace vcp::daemon
