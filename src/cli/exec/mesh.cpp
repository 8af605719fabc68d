// SPDX-License-Identifier: Apache-2.0
#include "mesh.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <mutex>
#include <thread>

#include "base/shared_lists.hpp"
#include "cancellation.hpp"
#include "released_words.hpp"
#include "tasks/waiting.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::uint64_t kDefaultScratchMb = 1'024;
constexpr std::uint32_t kDefaultOutageSeconds = 300;
constexpr unsigned kMaxRaises = 2;
/// A task that only waits for its turn is mentioned after this time.
constexpr std::chrono::minutes kQuietWait{10};

/// Lowers a size to the server's limit if the error refuses that field, and returns whether it did.
bool lower_to_limit(const Error& error, std::string_view pointer,
                    std::optional<std::uint64_t> limit_bytes,
                    std::optional<std::uint64_t>& size_mb) {
  const auto field = std::ranges::find(error.fields, pointer, &FieldError::pointer);
  if (field == error.fields.end()) return false;
  if (!limit_bytes) limit_bytes = limit_in_older_refusal(field->detail);
  const std::uint64_t limit_mb = limit_bytes.value_or(0) >> 20;
  if (limit_mb == 0 || limit_mb >= size_mb) return false;
  size_mb = limit_mb;
  return true;
}

/// Explains the silence of a module's first call, once. In a log, the notice would only be noise.
void announce_compilation() {
  static std::once_flag once;
  if (::isatty(STDERR_FILENO) == 0) return;
  std::call_once(once, [] {
    std::cerr << "vcp: waiting while a node downloads what it lacks and compiles the module; later "
                 "calls start sooner\n";
  });
}

}  // namespace

Result<Mesh> Mesh::connect(const client::SessionOptions& connection, const WaitOptions& waiting) {
  Mesh mesh;
  mesh.connection_ = connection;
  VCP_TRY_ASSIGN(mesh.session_, Session::open(connection));
  mesh.limits_ = std::make_unique<ServerLimits>(mesh.session());
  apply_wait_options(mesh.session(), waiting);
  const auto list_nodes = [&mesh] { return mesh.session().list("/nodes?status=online", 2); };
  auto nodes = list_nodes();
  // A wrong address fails at once. A coordinator that has answered is worth waiting for.
  const std::uint32_t limit = waiting.keep_trying_sec.value_or(kDefaultOutageSeconds);
  wait_when_unreachable(mesh.session(), "vcp keeps trying", std::chrono::seconds(limit));
  if (!nodes && nodes.error().code == Code::rate_limited) nodes = list_nodes();
  VCP_TRY(nodes);
  mesh.has_several_nodes_ = nodes->size() > 1;
  return mesh;
}

Result<TaskInfo> Mesh::run(Request request) {
  if (request.wants_out) request.task.out_mb = kDefaultOutMb;
  if (request.wants_scratch) request.task.scratch_mb = kDefaultScratchMb;
  if (request.task.memory_mb) return run_in_best_mode(request);
  VCP_TRY_ASSIGN(TaskInfo task,
                 raised_ ? run_with_raised_memory(request, *raised_) : run_in_best_mode(request));
  while (task.failure.reason == "out_of_memory" && raise_memory(request.task, task)) {
    VCP_TRY_ASSIGN(task, run_with_raised_memory(request, *raised_));
  }
  return task;
}

Result<TaskInfo> Mesh::run_in_best_mode(Request& request) {
  const bool chooses_mode = request.task.verify.empty();
  while (true) {
    if (chooses_mode) request.task.verify = has_several_nodes_ ? "refereed" : "recheck";
    VCP_TRY_ASSIGN(auto task, run_once(request, chooses_mode && has_several_nodes_));
    if (task) return *std::move(task);
    // A node has left, or only one suits this task.
    has_several_nodes_ = false;
  }
}

bool Mesh::raise_memory(const Submission& submission, const TaskInfo& failed) {
  const unsigned count = raised_ ? raised_->count : 0;
  if (count == kMaxRaises) return false;
  const std::uint32_t memory_mb =
      raised_ ? raised_->limit.memory_mb
              : memory_mb_for(submission.module).value_or(model::Limits().memory_mb);
  const auto more = find_more_memory(*session_, failed, memory_mb);
  const std::string shortage =
      "vcp: " + std::to_string(memory_mb) + " MiB of memory were not enough";
  if (!more) {
    std::cerr << shortage +
                     ", but the task does not run again: " + plain_text(more.error().message) +
                     '\n';
    return false;
  }
  std::cerr << shortage + ", so the task runs again with --memory-mb " +
                   std::to_string(more->memory_mb) + '\n';
  raised_ = RaisedMemory{.limit = *more, .verify = submission.verify, .count = count + 1};
  return true;
}

Result<TaskInfo> Mesh::run_with_raised_memory(Request& request, const RaisedMemory& raised) const {
  request.task.memory_mb = raised.limit.memory_mb;
  request.task.verify = raised.verify;
  const std::string flag = "--memory-mb " + std::to_string(raised.limit.memory_mb);
  VCP_TRY_ASSIGN(auto task, run_once(request, /*may_give_up=*/true));
  if (!task)
    return fail(Code::conflict,
                "too few nodes suit the larger task; to wait for them, use " + flag);
  if (!raised.limit.needs_draw) return *std::move(task);
  // The mesh may have changed since the size was chosen, and only the scheduler knows for sure.
  VCP_TRY_ASSIGN(const auto assurance, fetch<TaskAssurance>(*session_, "/tasks/" + task->task_id));
  if (!assurance.quorum_not_drawn) return *std::move(task);
  return fail(Code::conflict, "the quorum of the larger task " + task->task_id +
                                  " was not drawn, so nothing was delivered; to allow that, use " +
                                  flag);
}

Result<std::optional<TaskInfo>> Mesh::run_once(Request& request, bool may_give_up) const {
  CancelOnSignal cancellation(connection_);
  VCP_TRY_ASSIGN(const std::string id, submit(request));
  cancellation.set_task(id);
  VCP_TRY_ASSIGN(TaskInfo task, wait_for(id, may_give_up));
  if (has_ended(task)) return task;
  if (!session_->post("/tasks/" + id + "/cancel", {}, {})) return wait_for(id);
  (void)session_->remove("/tasks/" + id);
  return std::nullopt;
}

Result<std::string> Mesh::submit(Request& request) const {
  Submission& task = request.task;
  auto quiet_until = std::chrono::steady_clock::now() + kQuietWait;
  while (true) {
    const std::string body = submission_body(task, request.module_id, request.input, request.files);
    const auto response = session_->post("/tasks", body, "application/json");
    if (response) return string_member(response, "task_id");
    const Error& error = response.error();
    // The owner's queue stays full for as long as the workflow's other tasks take.
    if (error.code == Code::rate_limited) {
      if (std::chrono::steady_clock::now() > quiet_until) {
        std::cerr << "vcp: still waiting to submit: " + plain_text(error.message) + '\n';
        quiet_until += kQuietWait;
      }
      std::this_thread::sleep_for(kUnattendedWait);
      continue;
    }
    if (request.wants_out &&
        lower_to_limit(error, "/limits/files_bytes", limits().blob_bytes(), task.out_mb))
      continue;
    if (request.wants_scratch &&
        lower_to_limit(error, "/limits/scratch_bytes", limits().scratch_bytes(), task.scratch_mb))
      continue;
    return std::unexpected(error);
  }
}

Result<TaskInfo> Mesh::wait_for(const std::string& id, bool may_give_up) const {
  const std::string route = "/tasks/" + client::percent_encode(id);
  const auto quiet_until = std::chrono::steady_clock::now() + kQuietWait;
  std::string reported;
  for (auto wait = kUnattendedWait;; wait = std::min(2 * wait, kWaitMargin)) {
    const auto answer =
        session_->get(route + "?wait=" + std::to_string(wait.count()), wait + kWaitMargin);
    if (!answer)
      return fail(answer.error().code, "waiting for task " + id + ": " + answer.error().message);
    VCP_TRY_ASSIGN(TaskInfo task, parse_response<TaskInfo>(*answer));
    if (has_ended(task)) return task;
    const auto explanation =
        fetch<TaskExplanation>(*session_, route + "/explain").value_or(TaskExplanation());
    if (explanation.preparing) announce_compilation();
    const bool has_state = task.checkpoints && task.checkpoints->count > 0;
    if (may_give_up && lacks_nodes(explanation) && !has_state) return task;
    warn_of_rare_checkpoints(explanation, "vcp tasks retry " + id + (has_state ? " --resume" : ""));
    const bool is_overdue =
        task.status == "pending" && std::chrono::steady_clock::now() > quiet_until;
    if ((lacks_nodes(explanation) || is_overdue) && reported != explanation.waiting_for) {
      reported = explanation.waiting_for;
      std::cerr << "vcp: task " + id + ": " + plain_text(reason_of(explanation)) + '\n';
    }
  }
}

}  // namespace vcp::cli::exec
