// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "checkpoints/routes/interval_advice.hpp"
#include "explanation.hpp"
#include "render.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks.hpp"
#include "tasks/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using model::Node;
using model::NodePtr;
using model::Task;

namespace {

std::uint64_t count_suitable(const std::vector<NodePtr>& nodes, const Task& task) {
  return static_cast<std::uint64_t>(std::ranges::count_if(nodes, [&task](const NodePtr& node) {
    return is_suitable(*node, *task.spec) && !scheduler::is_unfit(*node, task) &&
           task.time_need->is_met_by(*node);
  }));
}

/// A constraint and the number of nodes that it rules out on its own.
struct Removal {
  std::string_view constraint = {};
  std::uint64_t nodes = 0;
};

template <class Visitor>
void describe(Visitor& visit, const Removal& r) {
  visit(r.constraint, {.name = "constraint"});
  visit(r.nodes,
        {.name = "nodes_removed", .help = "How many nodes this constraint rules out on its own."});
}

std::vector<Removal> removals(const std::vector<NodePtr>& nodes, const model::TaskSpec& spec) {
  std::vector<Removal> all;
  const auto add = [&](std::string_view constraint, auto passes) {
    const auto removed =
        std::ranges::count_if(nodes, [&](const NodePtr& node) { return !passes(*node); });
    all.push_back({.constraint = constraint, .nodes = static_cast<std::uint64_t>(removed)});
  };
  add("status", scheduler::accepts_work);
  add("free_slots", [&](const Node& node) { return scheduler::has_room(node, spec); });
  add("memory_mb", [&](const Node& node) { return scheduler::has_memory(node, spec); });
  for (const scheduler::ConstraintCheck& constraint : scheduler::constraints()) {
    add(constraint.name,
        [&](const Node& node) { return constraint.passes(node, *spec.requirements.constraints); });
  }
  return all;
}

struct ExplanationResponse {
  const Task& task;
  const scheduler::WaitStatus& wait_status;
  const std::vector<NodePtr>& nodes;
};

template <class Visitor>
void describe(Visitor& visit, const ExplanationResponse& r) {
  const scheduler::WaitStatus& wait_status = r.wait_status;
  std::vector<model::WorkId> before;
  for (const TaskId& id : wait_status.tasks_before) before.push_back({id.bytes});
  for (const model::SetId& id : wait_status.sets_before) before.push_back({id.bytes});
  std::vector<std::string_view> preparing;
  for (const model::Lease& lease : r.task.leases) {
    if (is_preparing(wait_status, lease)) preparing.push_back(lease.node.value);
  }
  const bool is_reserving = wait_status.waiting_for == scheduler::WaitReason::reservation;
  const std::uint64_t nodes_reserved = wait_status.reserved.size();
  visit(r.task.status, {.name = "status", .schema = "TaskStatus"});
  visit(
      wait_status.waiting_for,
      {.name = "waiting_for",
       .help = "`eligible_nodes`: too few nodes meet the requirements and may still take part. "
               "`free_slots`: all suitable nodes are busy, or the one that was drawn. `turn`: "
               "other tasks are ahead of it. `other_tasks`: those in `after` "
               "must end first. `quota`: its owner already runs as many tasks as allowed. "
               "`reservation`: nodes keep room for a task that needs much memory, several nodes or "
               "a free thread: this one or another. `back_off`: it will be retried at "
               "`not_before`. `result`: it is "
               "running. `verification`: its result is being verified. `nothing`: it has ended."});
  visit(explain(r.task, wait_status, r.nodes),
        {.name = "explanation", .help = "The reason in a sentence."});
  visit(r.nodes.size(), {.name = "nodes_total"});
  visit(count_suitable(r.nodes, r.task),
        {.name = "nodes_eligible",
         .help = "How many nodes suit the task, including those that have taken part already."});
  const std::uint64_t missing =
      wait_status.nodes_needed -
      std::min<std::uint64_t>(wait_status.nodes_needed, wait_status.eligible());
  visit(missing > 0 ? &missing : nullptr,
        {.name = "nodes_missing",
         .help = "How many more nodes the task needs to go on, even if it is running. Left "
                 "out if there are enough.",
         .empty = Empty::left_out});
  visit(removals(r.nodes, *r.task.spec), {.name = "constraints"});
  visit(wait_status.position,
        {.name = "position",
         .help = "While pending: how many tasks, of any owner, are ahead in the queue."});
  visit(before, {.name = "after",
                 .help = "The tasks and sets that must still end first.",
                 .empty = Empty::left_out});
  visit(wait_status.until, {.name = "not_before",
                            .help = "After a failure: when the task will be retried.",
                            .empty = Empty::left_out});
  visit(is_reserving ? &nodes_reserved : nullptr,
        {.name = "nodes_reserved",
         .help = "With `reservation`: how many nodes keep room for this task.",
         .empty = Empty::left_out});
  visit(preparing,
        {.name = "preparing",
         .help = "Nodes that have the task but are still downloading or compiling. Its time limit "
                 "has not started on those nodes. Left out if there are none.",
         .empty = Empty::left_out,
         .schema = "NodeId"});
  visit(advised_checkpoint_gas(r.task, r.nodes),
        {.name = "advised_checkpoint_gas",
         .help = "A `checkpoint_gas` that fits the lifetimes of the task's nodes. Left out unless "
                 "its checkpoints are too far apart for them.",
         .empty = Empty::left_out});
  visit(r.task.refusals, {.name = "refused_by",
                          .help = "Nodes that can never run the task. They do not count as "
                                  "eligible. Left out if there are none.",
                          .empty = Empty::left_out,
                          .schema = "TaskAttempt"});
  visit(r.task.failures, {.name = "attempts",
                          .help = "Earlier runs without a usable result, newest last.",
                          .schema = "TaskAttempt"});
}

Async<Handled> explain_task(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto found, find_task(api, request));
  const Task task = visible(*found);
  const std::vector<NodePtr> nodes = api.views.nodes.all();

  const server::ExplainTask command{.id = task.id};
  VCP_CO_TRY_ASSIGN(const auto wait_status, co_await api.coordinator.send(command));

  VCP_CO_TRY(co_await api.coordinator.durable(task.commit));
  const ExplanationResponse response{.task = task, .wait_status = wait_status, .nodes = nodes};
  co_return json_response(protocol::to_json(response, Empty::written));
}

Schema explanation_schema() {
  Task task;
  task.spec = std::make_shared<const model::TaskSpec>();
  const ExplanationResponse response{.task = task, .wait_status = {}, .nodes = {}};
  return response_schema("", response);
}

}  // namespace

void add_explain_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/explain",
                 .roles = kReaders,
                 .summary = "Why a task is not running yet",
                 .parameters = {kTaskId},
                 .success = {.schema = "Explanation"},
                 .handler = explain_task});

  endpoints.define("Explanation", explanation_schema());
}

}  // namespace vcp::rest
