// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "rest/state.hpp"
#include "vcp/base/json.hpp"
#include "vcp/http/principal.hpp"
#include "vcp/model/protocol/node.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::rest {

/// The maximum size of a result: the largest output in base64, plus the log and the other members.
inline constexpr std::size_t kMaxResultBytes =
    (std::size_t{64} << 20) * 14 / 10 + (std::size_t{1} << 20);

/// A parsed result and the node that reported it.
struct SentReport {
  NodeId node;
  protocol::Report report;
};

/// The members of a result that identify it. The ids may come from the request path instead.
struct ResultNames {
  std::string task_id = {};
  std::string node_id = {};
  std::string trace = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<ResultNames> auto& r) {
  visit(r.task_id, {.name = "task_id", .greatest = 64, .schema = "TaskId"});
  visit(r.node_id, {.name = "node_id", .least = 1, .greatest = 64, .schema = "NodeId"});
  visit(r.trace, {.name = "trace", .help = "Reserved: must be null.", .text = Text::json});
}

/// The ids that the request path supplies. The body of a result must contain the missing ones.
struct ReportContext {
  std::optional<TaskId> task;
  std::optional<NodeId> node;
};
[[nodiscard]] Result<SentReport> parse_report(json::Value body, const ReportContext& known);

/// Renders the `{"task_id", "status"}` response to a result. A node gets the same status whatever
/// happened to the task; otherwise it could learn which of its results are verified.
[[nodiscard]] std::string render_report_response(const http::Principal& who, RunStatus reported,
                                                 const model::Task& task);

}  // namespace vcp::rest
