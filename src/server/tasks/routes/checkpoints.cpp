// SPDX-License-Identifier: Apache-2.0
// Shows the verified checkpoints of a task, and the state from which it continues.
#include <algorithm>

#include "content/routes/content.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "state/tasks/checkpoint_list.hpp"
#include "tasks.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr Parameter kFirstCheckpoint{"from", param::Integer{.greatest = model::kMaxSeed},
                                     "How many checkpoints to skip at the start of the list."};

Result<model::TaskPtr> find_task_with_checkpoints(State& api, const http::Request& request) {
  VCP_TRY_ASSIGN(model::TaskPtr task, find_task(api, request));
  if (!task->stretches) return fail(Code::conflict, "the task was submitted without checkpoints");
  return task;
}

/// Returns the task that has passed the checkpoints of the one in the path.
Result<model::TaskPtr> find_task_that_ran(State& api, const http::Request& request) {
  VCP_TRY_ASSIGN(model::TaskPtr task, find_task_with_checkpoints(api, request));
  if (!task->reused) return task;
  VCP_TRY_ASSIGN(model::TaskPtr original, api.views.tasks.find(task->reused->task));
  if (original && original->stretches) return original;
  return fail(Code::conflict, "the checkpoints were deleted with the task whose result it reused");
}

Async<Handled> list_task_checkpoints(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const std::uint64_t from, query.get(kFirstCheckpoint));
  if (asked.cursor && asked.cursor->size() != sizeof(std::uint64_t)) co_return bad_cursor();
  VCP_CO_TRY_ASSIGN(const auto task, find_task_that_ran(api, request));
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));

  const std::uint64_t count = task->stretches->verified.checks.verified.count;
  const std::uint64_t first = std::min(asked.cursor ? read_u64(*asked.cursor) : from, count);
  const std::uint64_t last = std::min<std::uint64_t>(first + asked.limit, count);
  VCP_CO_TRY_ASSIGN(const auto page,
                    server::read_checkpoints(api.views.store, task->id, first, last));
  if (page.size() != last - first && task->stretches->first_task) {
    co_return fail(Code::conflict, "the task was resumed without the list of earlier checkpoints");
  }
  if (page.size() != last - first) co_return not_found("task");  // It was deleted meanwhile.
  Pager pager(asked.limit, Pager::kAnySize);
  for (const Checkpoint& checkpoint : page) pager.add(protocol::to_json(checkpoint), {});
  if (last < count) {
    std::string next;
    append_u64(next, last);
    pager.continue_at(next);
  }
  co_return pager.response(request);
}

Async<Result<>> get_task_state(State& api, http::Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task_with_checkpoints(api, exchange.request()));
  const std::optional<model::SavedState>& state = task->stretches->verified.state;
  if (!state || !state->file.content) {
    co_return fail(Code::conflict, is_final(task->status)
                                       ? "the task has ended, so its state cannot be downloaded"
                                       : "the task has no verified state yet");
  }
  // The task may replace its state during the download.
  const Digest digest = *state->file.content;
  const auto pin = api.contents.pin(digest);
  if (!pin && pin.error().code == Code::not_found) {
    co_return fail(Code::unavailable, "the task has just replaced its state; try again");
  }
  VCP_CO_TRY(pin);
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  ContentHead head{.media_type = kBytes, .filename = "state"};
  co_return co_await send_content(api, exchange, digest, state->file.size, std::move(head));
}

}  // namespace

void add_task_checkpoint_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/checkpoints",
                 .roles = kReaders,
                 .summary = "The verified checkpoints of a task; 409 if it has no such option",
                 .parameters = {kTaskId, kFirstCheckpoint, kLimit, kCursor},
                 .success = {.schema = "TaskCheckpointList", .paged = true},
                 .errors = {409},
                 .handler = list_task_checkpoints});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/state",
                 .roles = kReaders,
                 .summary = "The last verified state of an unfinished task; 409 if it has none",
                 .parameters = {kTaskId},
                 .success = {.media_type = kBytes, .ranges = true},
                 .errors = {409},
                 .handler = get_task_state});

  endpoints.define("TaskCheckpoint", response_schema("", Checkpoint{}));
  endpoints.define("TaskCheckpointList",
                   list_schema("TaskCheckpoint", "In the order of their gas."));
}

}  // namespace vcp::rest
