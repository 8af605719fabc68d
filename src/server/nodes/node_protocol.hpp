// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "commands.hpp"
#include "engine/coordinator.hpp"
#include "lease.hpp"
#include "vcp/base/async.hpp"
#include "vcp/model/protocol/node.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "written_files.hpp"

/// The coordinator's side of the node protocol, shared by HTTP nodes and the in-process node.
namespace vcp::server {

/// Payloads up to this size are stored in the task's record; larger ones go to the content store.
inline constexpr std::size_t kMaxRecordBytes = 4 * 1024;

/// Returns the input for each offer, in order. The node must download an input itself if it is
/// larger than 64 KiB, would bring the total above 8 MiB, or cannot be read right now.
[[nodiscard]] Async<std::vector<LeasedInput>> read_inputs(
    const Core& core, const std::vector<scheduler::Offer>& offers);

/// Converts a node's registration message to the form that the scheduler uses.
[[nodiscard]] model::Registration to_registration(protocol::Registration given, std::string owner);

/// Returns the node with its track record cleared, for showing to the node itself. The counters
/// would reveal which of its results are checked.
[[nodiscard]] model::Node without_track_record(model::Node node);

/// Renews a node's leases. Leases that the node does not hold are reported as cancelled.
[[nodiscard]] Async<Result<protocol::HeartbeatReply>> handle_heartbeat(
    const Core& core, NodeId node, const protocol::Heartbeat& beat);

/// Returns whether `node` holds a live lease on the task with this epoch.
[[nodiscard]] bool holds(const model::Task& task, const NodeId& node, Epoch epoch);

/// Moves a report's log into the result, as valid UTF-8 of at most 64 KiB.
void take_log(protocol::Report& sent, model::TaskResult& result);

/// Validates a report against its task, and moves large payloads to the content store. `files` are
/// the files or the state sent with the report. Fails with `invalid`, naming the offending member.
[[nodiscard]] Async<Result<ReportResult>> prepare_report(const Core& core, NodeId node,
                                                         protocol::Report sent,
                                                         std::optional<ReceivedFiles> files = {});

/// Combines a proof and its public signals into one document. Both must be canonical JSON
/// (RFC 8785); `public_signals` is empty if there are none.
[[nodiscard]] model::Evidence make_evidence(const Digest& circuit, std::string_view proof,
                                            std::string_view public_signals);

}  // namespace vcp::server
