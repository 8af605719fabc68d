// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <unordered_set>
#include <vector>

#include "content/routes/content.hpp"
#include "proofs/routes/proved_calls.hpp"
#include "render.hpp"
#include "rest/handlers.hpp"
#include "rest/responses.hpp"
#include "submission.hpp"
#include "vcp/base/try.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::rest {

using http::Request;
using model::Task;
using model::TaskPtr;
using model::TaskStatus;
using server::StoredResponse;
using server::TaskFilter;
using server::TaskPage;

namespace {

constexpr Duration kMaxTaskWait{3'600'000};
constexpr std::string_view kTasks = "/api/v1/tasks/";
constexpr std::size_t kMaxIds = 200;  ///< about as many as fit in a request line

}  // namespace

Async<Result<std::string>> render_with_output(State& api, TaskPtr task) {
  Outputs outputs;
  if (const model::TaskResult* result = task->result()) {
    VCP_CO_TRY_ASSIGN(auto read, co_await read_payload(api, result->output));
    outputs.whole = std::move(read);
  }
  for (std::uint32_t rank = 0; task->assembled && rank < task->spec->requirements.min_nodes;
       ++rank) {
    const model::NodeResult* answer = task->accepted(rank);
    if (!answer) break;
    VCP_CO_TRY_ASSIGN(auto read, co_await read_payload(api, answer->result->output));
    outputs.parts.push_back(std::move(read));
  }
  co_return render_task(*task, &outputs);
}

namespace {

Async<Handled> show(State& api, TaskPtr task, unsigned status) {
  VCP_CO_TRY_ASSIGN(auto shown, co_await render_with_output(api, std::move(task)));
  co_return json_response(std::move(shown), status);
}

/// Waits until the task ends or `wait` elapses, and returns its current state.
Async<Result<TaskPtr>> wait_for(State& api, TaskId id, Duration wait) {
  auto task = co_await api.coordinator().ended(id, wait);
  if (task && !*task) co_return not_found("task");
  co_return task;
}

Async<Handled> list(State& api, Request& request, const Query& query, TaskFilter filter) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  std::optional<TaskId> before;
  if (asked.cursor) {
    before.emplace();
    if (asked.cursor->size() != before->bytes.size()) {
      co_return fail_field("?cursor", "is not a valid cursor");
    }
    std::ranges::copy(*asked.cursor, before->bytes.begin());
  }
  filter.owner = visible_owner(request.principal);

  VCP_CO_TRY_ASSIGN(const TaskPage page, api.views().tasks.list(filter, before, asked.limit));
  std::string items;
  json::Writer writer(items);
  writer.begin_array();
  std::uint64_t commit = 0;
  std::optional<TaskId> next_id = page.next;
  for (const TaskPtr& task : page.tasks) {
    commit = std::max(commit, task->commit);
    writer.raw(render_task(*task, nullptr));
    if (items.size() < kPageBytes || task == page.tasks.back()) continue;
    next_id = task->id;
    break;
  }
  writer.end_array();
  VCP_CO_TRY(co_await api.coordinator().durable(commit));
  std::optional<std::string> next;
  if (next_id) next = next_id->view();
  co_return list_response(request, std::move(items), next);
}

Result<std::vector<TaskId>> read_ids(std::string_view text) {
  std::vector<TaskId> ids;
  while (true) {
    const std::size_t comma = text.find(',');
    const auto id = TaskId::parse(text.substr(0, comma));
    if (!id) return fail_field("?ids", "must be task ids, separated by commas");
    if (ids.size() == kMaxIds) {
      return fail_field("?ids", "must not have more than " + std::to_string(kMaxIds) + " ids");
    }
    ids.push_back(*id);
    if (comma == std::string_view::npos) return ids;
    text.remove_prefix(comma + 1);
  }
}

/// Lists the tasks in `?ids=` in that order, with their outputs, and skips unknown ids. The cursor
/// is the number of ids already processed.
Async<Handled> list_by_ids(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {"ids", kCursorName}));
  VCP_CO_TRY_ASSIGN(const auto ids, read_ids(*query.find("ids")));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  if (asked.cursor && asked.cursor->size() != 1) {
    co_return fail_field("?cursor", "is not a cursor from this list");
  }
  std::size_t next = asked.cursor ? static_cast<unsigned char>(asked.cursor->front()) : 0;

  std::string items;
  json::Writer writer(items);
  writer.begin_array();
  std::uint64_t commit = 0;
  for (; next < ids.size() && items.size() < kPageBytes; ++next) {
    VCP_CO_TRY_ASSIGN(const auto task, api.views().tasks.find(ids[next]));
    if (!task || !can_see(request.principal, task->spec->owner)) continue;
    const auto shown = co_await render_with_output(api, task);
    if (!shown && shown.error().code == Code::not_found) continue;  // It was deleted meanwhile.
    VCP_CO_TRY(shown);
    commit = std::max(commit, task->commit);
    writer.raw(*shown);
  }
  writer.end_array();
  VCP_CO_TRY(co_await api.coordinator().durable(commit));
  std::optional<std::string> rest;
  if (next < ids.size()) rest.emplace(1, static_cast<char>(next));
  co_return list_response(request, std::move(items), rest);
}

/// Parses the name and tag filters. The name comes first because it is the most selective.
Result<std::vector<server::Tag>> tags_of(const Query& query) {
  std::vector<server::Tag> tags;
  if (const auto name = query.find("name")) {
    if (name->empty()) return fail_field("?name", "must not be empty");
    tags.emplace_back("", *name);
  }
  for (const std::string_view tag : query.all("tag")) {
    const std::size_t equals = tag.find('=');
    if (equals == 0 || equals == std::string_view::npos) {
      return fail_field("?tag", "must be KEY=VALUE");
    }
    tags.emplace_back(tag.substr(0, equals), tag.substr(equals + 1));
  }
  return tags;
}

/// Sends a task's input or output once the task is durable. `digest` is used only for inline bytes.
Async<void> send_payload(State& api, http::Exchange& exchange, const Task& task,
                         const model::Payload& payload, Digest digest) {
  ContentHead head{.media_type = "application/octet-stream"};
  const Result<> durable = co_await api.coordinator().durable(task.commit);
  if (!durable) {
    co_await send_problem(exchange, durable.error());
  } else if (payload.content) {
    co_await send_content(api, exchange, *payload.content, payload.size, std::move(head));
  } else {
    co_await send_bytes(exchange, payload.bytes, digest, std::move(head));
  }
}

/// Waits for the new task to end and updates the response body. If that fails, the original body is
/// kept, because the task has been created regardless.
Async<void> await_end(State& api, Duration wait, StoredResponse& answer) {
  const auto task = co_await wait_for(api, *TaskId::parse(answer.subject), wait);
  if (!task) co_return;
  auto shown = co_await show(api, *task, answer.status);
  if (shown) answer.body = std::move(shown->body);
}

/// Renders the response to a submission. It is replayed even after the task has been deleted, so
/// that a repeated request never runs twice.
constexpr auto kRenderNewTask = [](const TaskPtr& task) {
  const Outputs no_output;
  return StoredResponse{
      .status = 201, .body = render_task(*task, &no_output), .subject = task->id.to_string()};
};

/// Removes deleted tasks and sets from `after`. Those whose files are still needed are kept, so
/// that the submission is rejected.
void drop_deleted_predecessors(const server::Views& views, model::TaskSpec& spec) {
  if (spec.after.is_default()) return;
  std::unordered_set<model::WorkId> lenders;
  if (spec.borrowed) {
    for (const model::BorrowedFiles& files : *spec.borrowed) lenders.insert(files.from);
  }
  model::After after = *spec.after;
  std::erase_if(after.work, [&](const model::WorkId& id) {
    if (lenders.contains(id) || views.sets.find({id.bytes})) return false;
    const auto task = views.tasks.find({id.bytes});
    return task && !*task;
  });
  if (after.work.empty()) after = {};
  spec.after = std::move(after);
}

Async<Result<server::SubmitTask>> prepare_retry(State& api, const Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  if (!is_final(task->status)) co_return fail(Code::conflict, "the task has not ended");
  if (task->spec->training) {
    co_return fail(Code::conflict, "only its job can repeat a training task");
  }
  if (task->next) {
    co_return fail(Code::conflict, "the run has continued, so this segment cannot be repeated");
  }
  VCP_CO_TRY_ASSIGN(auto submission, co_await submission_of(api, *task));
  submission.spec.set.reset();  // the original task keeps its place in the set
  http::Principal owner = request.principal;
  owner.owner = task->spec->owner;
  co_return co_await prepare(api, owner, std::move(submission));
}

}  // namespace

Async<Result<Submission>> submission_of(State& api, const Task& task) {
  Submission again{.spec = without_call(*task.spec),
                   .wasm_module = {},
                   .input_blob = {},
                   .keeps_private = task.spec->is_private(),
                   .salt = given_salt(*task.spec)};
  // Otherwise, deleting the predecessor that failed would let the task run without it.
  if (!scheduler::was_stopped_by_predecessor(task))
    drop_deleted_predecessors(api.views(), again.spec);
  const model::Payload& input = task.spec->input;
  if (input.content && api.views().blobs.find(task.spec->owner, *input.content)) {
    again.input_blob = *input.content;
    co_return again;
  }
  VCP_CO_TRY_ASSIGN(auto bytes, co_await read_payload(api, input));
  again.spec.input = {.bytes = std::move(bytes), .content = {}, .size = input.size};
  co_return again;
}

Result<TaskFilter> task_filter_of(const Query& query) {
  TaskFilter filter;
  VCP_TRY_ASSIGN(const auto status, query.choice("status", model::parse_task_status));
  VCP_TRY_ASSIGN(const auto type, query.choice("task_type", model::parse_task_type));
  VCP_TRY_ASSIGN(const auto module, query.choice("module_id", Digest::parse));
  VCP_TRY_ASSIGN(const auto after, query.time("created_after"));
  VCP_TRY_ASSIGN(const auto before, query.time("created_before"));
  VCP_TRY_ASSIGN(auto tags, tags_of(query));
  return TaskFilter{.owner = {},
                    .status = status,
                    .type = type,
                    .module = module,
                    .created_after = after,
                    .created_before = before,
                    .tags = std::move(tags)};
}

Result<TaskPtr> find_task(State& api, const Request& request) {
  const auto id = TaskId::parse(request.param("id"));
  if (!id) return not_found("task");
  auto task = api.views().tasks.find(*id);
  VCP_TRY(task);
  if (!*task || !can_see(request.principal, (*task)->spec->owner)) return not_found("task");
  return task;
}

Result<InFlightKeys::Hold> InFlightKeys::hold(const server::IdempotencyKey& idempotency_key) {
  return hold(idempotency_key.name(), "a request with this Idempotency-Key is being answered");
}

Result<InFlightKeys::Hold> InFlightKeys::hold(std::string key, std::string message) {
  const std::lock_guard lock(mutex_);
  if (!held_.insert(key).second) return fail(Code::conflict, std::move(message));
  return Hold(*this, std::move(key));
}

InFlightKeys::Hold::~Hold() {
  if (!keys_) return;
  const std::lock_guard lock(keys_->mutex_);
  keys_->held_.erase(key_);
}

Async<Handled> post_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {"wait"}));
  VCP_CO_TRY_ASSIGN(const auto wait, query.wait(kMaxTaskWait));

  std::optional<InFlightKeys::Hold> hold;
  if (idempotency_key) {
    VCP_CO_TRY_ASSIGN(auto held, api.keys.hold(*idempotency_key));
    hold.emplace(std::move(held));
  }

  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  VCP_CO_TRY_ASSIGN(auto submission, parse_submission(body));
  auto prepared = prepare_now(api, request.principal, submission);
  if (!prepared) prepared = co_await prepare(api, request.principal, std::move(submission));
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator().create(
                        *prepared, kRenderNewTask, token_of(request.principal), idempotency_key));
  if (wait > Duration::zero()) {
    co_await await_end(api, wait, created.response);
  }
  co_return created_response(std::move(created), kTasks);
}

Async<Handled> retry_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  auto prepared = co_await prepare_retry(api, request);
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator().create(
                        prepared, kRenderNewTask, token_of(request.principal), idempotency_key));
  co_return created_response(std::move(created), kTasks);
}

Async<Handled> list_tasks(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query,
                    Query::parse(request,
                                 {kLimitName, kCursorName, "status", "task_type", "ids",
                                  "module_id", "created_after", "created_before", "name", "tag"},
                                 "tag"));
  if (query.find("ids")) co_return co_await list_by_ids(api, request);
  VCP_CO_TRY_ASSIGN(auto filter, task_filter_of(query));
  co_return co_await list(api, request, query, std::move(filter));
}

Async<Handled> list_dead_tasks(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {kLimitName, kCursorName}));
  TaskFilter failed;
  failed.status = TaskStatus::failed;
  co_return co_await list(api, request, query, std::move(failed));
}

Async<Handled> get_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {"wait"}));
  VCP_CO_TRY_ASSIGN(const auto wait, query.wait(kMaxTaskWait));
  auto task = find_task(api, request);
  VCP_CO_TRY(task);
  if (wait > Duration::zero() && !is_final((*task)->status)) {
    task = co_await wait_for(api, (*task)->id, wait);
    VCP_CO_TRY(task);
  }
  VCP_CO_TRY(co_await api.coordinator().durable((*task)->commit));
  co_return co_await show(api, *task, 200);
}

Async<void> get_output(State& api, http::Exchange& exchange) {
  const auto task = find_task(api, exchange.request());
  if (task && has_output(**task)) {
    const model::TaskResult& result = *(*task)->result();
    co_return co_await send_payload(api, exchange, **task, result.output, result.output_sha256);
  }
  Error error = task ? fail(Code::conflict, "the task has no output: it is " +
                                                std::string(to_string((*task)->status)))
                           .error()
                     : task.error();
  co_await send_problem(exchange, std::move(error));
}

Async<void> get_input(State& api, http::Exchange& exchange) {
  const auto task = find_task(api, exchange.request());
  if (!task) {
    co_await send_problem(exchange, task.error());
    co_return;
  }
  if ((*task)->spec->training) {
    Error elsewhere{.code = Code::conflict,
                    .message = "the input of a training task is its job's model"};
    co_await send_problem(exchange, std::move(elsewhere));
    co_return;
  }
  if ((*task)->spec->is_private() && exchange.request().principal.role == http::Role::reader) {
    Error hidden{.code = Code::forbidden, .message = "the input is private"};
    co_await send_problem(exchange, std::move(hidden));
    co_return;
  }
  const model::Payload& input = (*task)->spec->input;
  co_await send_payload(api, exchange, **task, input, sha256(input.bytes));
}

Async<Handled> cancel_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  const server::CancelTask command{task->id};
  VCP_CO_TRY_ASSIGN(const auto cancelled, co_await api.coordinator().send(command));
  co_return co_await show(api, cancelled, 200);
}

Async<Handled> cancel_tasks(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {"ids"}));
  VCP_CO_TRY_ASSIGN(const auto ids, read_ids(query.find("ids").value_or("")));
  server::CancelTasks command;
  for (const TaskId& id : ids) {
    VCP_CO_TRY_ASSIGN(const auto task, api.views().tasks.find(id));
    const bool seen = task && can_see(request.principal, task->spec->owner);
    if (seen && !is_final(task->status)) command.ids.push_back(id);
  }
  VCP_CO_TRY_ASSIGN(const auto cancelled, co_await api.coordinator().send(std::move(command)));
  std::string body;
  json::Writer writer(body);
  writer.begin_object().key("cancelled").begin_array();
  for (const TaskId& id : cancelled) writer.value(id.to_string());
  writer.end_array().end_object();
  co_return json_response(std::move(body));
}

}  // namespace vcp::rest
