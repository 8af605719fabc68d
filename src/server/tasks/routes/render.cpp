// SPDX-License-Identifier: Apache-2.0
// The responses that describe tasks, and their schemas.
#include "render.hpp"

#include <ranges>

#include "checkpoints/routes/progress.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "retries/start.hpp"
#include "sets/summary.hpp"
#include "standing.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::rest {

using model::Task;
using model::TaskSpec;
using server::was_memory_refused;

namespace {

/// One run of a task. Its output, log and files are shown only if `output` is set.
struct RunResponse {
  const model::TaskResult* result = nullptr;
  const std::string* output = nullptr;
  bool memory_refused = false;
};

template <class Visitor>
void describe(Visitor& visit, const RunResponse& r) {
  const model::TaskResult& run = *r.result;
  const bool is_text = r.output && is_utf8(*r.output);
  visit(r.output, {.name = "output", .text = Text::base64, .empty = Empty::left_out});
  visit(is_text ? r.output : nullptr,
        {.name = "output_text", .help = "The output, if it is UTF-8.", .empty = Empty::left_out});
  visit(run.output_sha256, {.name = "output_sha256"});
  visit(r.output ? &run.log : nullptr,
        {.name = "log",
         .help = "Standard error. If it exceeds 64 KiB, only its start and end are kept.",
         .empty = Empty::left_out});
  visit(run.log_truncated, {.name = "log_truncated",
                            .help = "Whether part of the log is missing: at `log_cut` if that is "
                                    "present, otherwise at the end."});
  visit(r.output && run.log_cut ? &*run.log_cut : nullptr,
        {.name = "log_cut",
         .help = "Where the middle of `log` is missing. Older nodes keep only the start.",
         .empty = Empty::left_out});
  visit(run.exit_code, {.name = "exit_code"});
  visit(run.gas_used, {.name = "gas_used"});
  visit(run.execution_time_ms, {.name = "execution_time_ms"});
  visit(r.memory_refused,
        {.name = "memory_refused",
         .help = "Present if the program succeeded although it was refused memory beyond "
                 "`limits.memory_mb`, so that more memory may give another result. This is a "
                 "node's statement, and is not verified. Nodes before 0.5.0 do not report it.",
         .empty = Empty::left_out});
  const model::WrittenFiles* const written = run.written ? &*run.written : nullptr;
  visit(written ? &written->sha256 : nullptr,
        {.name = "files_sha256",
         .help = "For a task with `files_bytes`: the hash of its file list, as in receipts.",
         .empty = Empty::left_out});
  visit(written && r.output ? &written->files.list : nullptr,
        {.name = "files",
         .help = "The files that the program left in `/out`.",
         .empty = Empty::left_out,
         .schema = "TaskFile"});
}

/// The result of one rank of a gang.
struct PartResponse {
  std::uint32_t rank = 0;
  std::string_view node = {};
  RunResponse run = {};
};

template <class Visitor>
void describe(Visitor& visit, const PartResponse& r) {
  visit(r.rank, {.name = "rank"});
  visit(r.node, {.name = "node_id", .schema = "NodeId"});
  describe(visit, r.run);
}

struct ResultResponse {
  RunResponse whole = {};
  std::vector<PartResponse> parts = {};
};

template <class Visitor>
void describe(Visitor& visit, const ResultResponse& r) {
  describe(visit, r.whole);
  visit(r.parts, {.name = "parts",
                  .help = "Only if several nodes ran the task: the result of each rank, in order. "
                          "`output` and `log` are then theirs, concatenated.",
                  .empty = Empty::left_out,
                  .schema = "TaskPart"});
}

std::optional<ResultResponse> result_of(const Task& task, const Outputs* outputs) {
  const model::TaskResult* const run = task.last_run();
  if (!run) return std::nullopt;
  ResultResponse result{.whole = {.result = run,
                                  .output = outputs ? &outputs->whole : nullptr,
                                  .memory_refused = was_memory_refused(task)}};
  for (std::uint32_t rank = 0; task.assembled && rank < task.spec->requirements.min_nodes; ++rank) {
    const model::NodeResult* const answer = task.accepted(rank);
    if (!answer) continue;
    result.parts.push_back({.rank = rank,
                            .node = answer->lease.node.value,
                            .run = {.result = answer->result.get(),
                                    .output = outputs ? &outputs->parts.at(rank) : nullptr,
                                    .memory_refused = was_memory_refused(task, rank)}});
  }
  return result;
}

/// A node's result and the judgement on it.
struct NodeResultResponse {
  const model::NodeResult* answer = nullptr;
};

template <class Visitor>
void describe(Visitor& visit, const NodeResultResponse& r) {
  const model::NodeResult& answer = *r.answer;
  visit(answer.lease.node, {.name = "node_id"});
  visit(answer.lease.epoch, {.name = "epoch"});
  visit(answer.lease.rank, {.name = "rank"});
  visit(answer.outcome, {.name = "status"});
  visit(answer.result->output_sha256, {.name = "output_sha256"});
  visit(answer.result->exit_code, {.name = "exit_code"});
  visit(answer.result->gas_used, {.name = "gas_used"});
  visit(answer.judgement, {.name = "judgement"});
  visit(answer.result->written ? &answer.result->written->sha256 : nullptr,
        {.name = "files_sha256", .empty = Empty::left_out});
}

/// The requested verification and, in `auto` mode, the method that was chosen.
struct VerificationResponse {
  const model::Verification& asked;
  const model::Task& task;
};

template <class Visitor>
void describe(Visitor& visit, const VerificationResponse& r) {
  describe(visit, r.asked);
  const BoxedOptional<model::Plan>& plan = r.task.plan;
  const double* wrong = plan ? &plan->wrong : nullptr;
  if (plan && r.task.stretches) wrong = &r.task.stretches->wrong;
  visit(plan ? &plan->verification : nullptr,
        {.name = "plan",
         .help = "auto: the method that was chosen; null until the first node is known.",
         .when = r.asked.mode == model::VerificationMode::automatic});
  visit(wrong, {.name = "estimated_wrong", .empty = Empty::left_out});
  const auto& proof = r.asked.proof;
  visit(proof && proof->call && proof->call->is_private() ? &proof->call->commitment : nullptr,
        {.name = "commitment",
         .help = "proof: the commitment to the private arguments, if there are any.",
         .empty = Empty::left_out});
}

struct FailureResponse {
  const Task* task = nullptr;
};

template <class Visitor>
void describe(Visitor& visit, const FailureResponse& r) {
  visit(*r.task->reason, {.name = "reason", .schema = "FailureReason"});
  visit(r.task->detail, {.name = "detail"});
  std::vector<std::string> causes;
  for (const FailureCause cause : failure_causes(*r.task->reason, r.task->detail)) {
    causes.emplace_back(to_string(cause));
  }
  visit(causes,
        {.name = "causes",
         .help = "What led to `reason`, if known: `memory_limit`, `scratch_limit`, "
                 "`no_dev_null`, `no_running_clock`, `native_stack_full`, `unusable_state`, "
                 "`unsatisfied_circuit`, `storage_quota` or `predecessor_incomplete`. More may be "
                 "added."});
  visit(r.task->failures, {.name = "attempts",
                           .help = "The leases that ended without a usable result.",
                           .schema = "TaskAttempt"});
}

struct TaskResponse {
  const Task& task;
  const Outputs* outputs = nullptr;
  TaskStanding standing = {};
  const server::ResumableStates* kept = nullptr;
};

/// Returns the nodes that are running the task or whose results have not been rejected.
std::vector<std::string_view> assigned(const Task& task) {
  std::vector<std::string_view> nodes;
  for (const model::Lease& lease : task.leases) nodes.push_back(lease.node.value);
  for (const model::NodeResult& answer : task.node_results) {
    if (answer.is_viable()) nodes.push_back(answer.lease.node.value);
  }
  return nodes;
}

template <class Visitor>
void describe(Visitor& visit, const TaskResponse& r) {
  const Task& task = r.task;
  const TaskSpec& spec = *task.spec;
  const model::Evidence* const proof = task.evidence();
  const model::After* const after = spec.after.is_default() ? nullptr : &*spec.after;
  const auto answers = std::views::transform(
      task.node_results,
      [](const model::NodeResult& answer) { return NodeResultResponse{&answer}; });
  visit(task.id, {.name = "task_id", .schema = "TaskId"});
  visit(spec.type, {.name = "task_type", .schema = "TaskType"});
  visit(task.status, {.name = "status", .schema = "TaskStatus"});
  visit(spec.owner, {.name = "owner", .schema = "Owner"});
  visit(spec.module, {.name = "module_id"});
  visit(assigned(task),
        {.name = "assigned_nodes",
         .help = "The nodes that are running the task, or those whose result ended it.",
         .schema = "NodeId"});
  visit(task.created_at, {.name = "created_at"});
  visit(task.updated_at, {.name = "updated_at"});
  visit(task.started, {.name = "attempts", .help = "How many leases have been granted."});
  visit(spec.priority, {.name = "priority", .greatest = 9});
  visit(task.progress, {.name = "progress",
                        .help = "As last reported by the node that runs the task.",
                        .greatest = 1});
  visit(result_of(task, r.outputs), {.name = "result", .schema = "TaskResult"});
  visit(proof ? &proof->id : nullptr,
        {.name = "proof_id", .help = "The proof with which the result was accepted."});
  visit(spec.verification.proof && spec.verification.proof->development_key,
        {.name = "unsafe_development_key",
         .help = "Present if the task's circuit has a development key, so that its proof may be "
                 "forged.",
         .empty = Empty::left_out});
  visit(VerificationResponse{.asked = spec.verification, .task = task},
        {.name = "verification", .help = "As submitted."});
  visit(answers, {.name = "answers",
                  .help = "What each node returned, and whether it was accepted.",
                  .schema = "TaskAnswer"});
  visit(task.receipt, {.name = "receipt_id",
                       .help = "The SHA-256 of the receipt, which is its entry in the log; null "
                               "until the task completes."});
  visit(task.reason ? std::optional(FailureResponse{&task}) : std::nullopt,
        {.name = "failure", .schema = "TaskFailure"});
  visit(spec, protocol::Shown{});
  const bool is_copied = task.copies->started > 0;
  visit(is_copied ? &task.copies->started : nullptr,
        {.name = "copies_started",
         .help = "How many of `attempts` were copies, started because a run was slow.",
         .empty = Empty::left_out});
  visit(is_copied ? &task.copies->won : nullptr,
        {.name = "copies_won",
         .help = "Whether the copies decided the result before the slow run had ended.",
         .empty = Empty::left_out});
  visit(task.reused ? &task.reused->task : nullptr,
        {.name = "reused_from",
         .help = "The identical task whose result was reused. This task did not run.",
         .empty = Empty::left_out});
  const model::TaskResult* const run = task.result();
  const model::Segment* const reached = run && run->segment ? &*run->segment
                                        : spec.segment      ? &*spec.segment
                                                            : nullptr;
  visit(reached ? &reached->progress : nullptr,
        {.name = "run_progress",
         .help = "Only with `segments`: the first line of `/state/progress`.",
         .empty = Empty::left_out});
  visit(task.next ? &*task.next : nullptr,
        {.name = "next_segment",
         .help = "The task that continues this one and holds its files.",
         .empty = Empty::left_out,
         .schema = "TaskId"});
  visit(spec.set ? &spec.set->set : nullptr,
        {.name = "set_id", .help = "The set that the task belongs to.", .empty = Empty::left_out});
  visit(spec.set ? &spec.set->index : nullptr,
        {.name = "set_index", .help = "Its index in the set.", .empty = Empty::left_out});
  visit(spec.set && spec.set->segment ? &*spec.set->segment : nullptr,
        {.name = "segment_index",
         .help = "Only with both `segments` and `set_id` in the submission: the number of this "
                 "segment, from 0.",
         .empty = Empty::left_out});
  visit(after ? &after->work : nullptr,
        {.name = "after",
         .help = "The tasks and sets that must end before this task runs.",
         .empty = Empty::left_out});
  visit(after ? &after->on_failure : nullptr, {.name = "after_failure", .empty = Empty::left_out});
  visit(task.checks.has_skipped_draw(),
        {.name = "quorum_not_drawn",
         .help = "Present if a replica went to a node that was ready instead of a drawn one, as in "
                 "a small mesh. Colluding nodes can then fill the quorum more often.",
         .empty = Empty::left_out});
  describe(visit, r.standing);
  const model::Repair* const repair = spec.repair();
  visit(repair ? &repair->of : nullptr, {.name = "repair_of",
                                         .help = "The task whose doubtful result this one repairs.",
                                         .empty = Empty::left_out,
                                         .schema = "TaskId"});
  const bool has_level = task.status == model::TaskStatus::completed;
  visit(has_level ? to_string(server::verification_level(task)) : std::string_view(),
        {.name = "verification_level",
         .help = "How a completed task was really verified, as in its receipt: `unchecked`, "
                 "`quorum`, `refereed`, `rechecked` or `proof`.",
         .empty = Empty::left_out});
  visit(spec.program, {.name = "program",
                       .help = "The module's name at submission, or else the name of its file.",
                       .empty = Empty::left_out});
  const CheckpointsResponse checkpoints{
      .task = &task, .shows_log = r.outputs != nullptr, .kept = r.kept};
  visit(task.stretches ? &checkpoints : nullptr, {.name = "checkpoints",
                                                  .help = "Only for a task with checkpoints.",
                                                  .empty = Empty::left_out,
                                                  .schema = "TaskCheckpoints"});
  // This only enters the schema; `with_retry_report` writes it.
  visit(static_cast<const server::RetryReport*>(nullptr), server::kRetryReportField);
}

struct AwaitedFileResponse {
  model::BorrowedFiles files = {};
};

template <class Visitor>
void describe(Visitor& visit, const AwaitedFileResponse& r) {
  visit(r.files.path, {.name = "path", .required = true});
  visit(r.files.from, {.name = "from"});
  visit(r.files.from_path, {.name = "from_path"});
}

/// Shows a part of a submission without the maxima that requests must keep to. A training task
/// exceeds them, because it may take as long as a round and write as much as a model.
template <class Part>
struct UnboundedPart {
  const Part& part;
};

template <class Visitor>
struct WithoutMaxima {
  Visitor& visit;

  template <class Member>
  void operator()(const Member& member, const FieldSpec& about) {
    FieldSpec unbounded = about;
    unbounded.greatest = FieldSpec::kAny;
    visit(member, unbounded);
  }

  template <class Part>
  void operator()(const Part& part, const Flat& about) {
    visit(part, about);
  }
};

template <class Visitor, class Part>
void describe(Visitor& visit, const UnboundedPart<Part>& r) {
  WithoutMaxima<Visitor> members{visit};
  describe(members, r.part);
}

struct TaskSettingsResponse {
  const TaskSpec& spec;
};

template <class Visitor>
void describe(Visitor& visit, const TaskSettingsResponse& r) {
  const TaskSpec& spec = r.spec;
  std::vector<AwaitedFileResponse> awaited;
  if (spec.borrowed) {
    for (const model::BorrowedFiles& files : *spec.borrowed) awaited.push_back({files});
  }
  visit(UnboundedPart<model::Requirements>{spec.requirements}, {.name = "requirements"});
  visit(UnboundedPart<model::Limits>{spec.limits}, {.name = "limits"});
  visit(spec.strategy, {.name = "strategy"});
  visit(spec.max_retries, {.name = "max_retries"});
  visit(spec.reuse, {.name = "reuse"});
  visit(spec.is_private() ? nullptr : &spec.standard_input().size,
        {.name = "input_size", .help = "In bytes; absent if the task has private arguments."});
  visit(awaited, {.name = "awaited_files",
                  .help = "The files of other tasks that this one has not received yet."});
}

std::string render_visible(const TaskResponse& response) {
  if (!model::replication_of(response.task).anonymous)
    return protocol::to_json(response, Empty::written);
  const Task shown = visible(response.task);
  return protocol::to_json(TaskResponse{.task = shown, .outputs = response.outputs},
                           Empty::written);
}

}  // namespace

void define_task_schemas(Endpoints& endpoints) {
  model::NodeResult answer;
  answer.result = std::make_shared<const model::TaskResult>();
  Task task;
  task.spec = std::make_shared<const TaskSpec>();
  task.reason = RunStatus::trap;
  task.stretches = model::Stretches();
  const RunResponse run{.result = answer.result.get()};
  endpoints.define("TaskInfo", response_schema("", TaskResponse{.task = task}));
  endpoints.define(
      "TaskResult",
      response_schema("Lists omit `output`, `output_text`, `log`, `log_cut` and `files`. A "
                      "failed task can have a "
                      "result too, for its `log`; only `exit_code` failures keep the output.",
                      ResultResponse{.whole = run}));
  endpoints.define("TaskSettings",
                   response_schema("", TaskSettingsResponse{*task.spec}, Empty::left_out));
  endpoints.define("TaskCheckpoints", response_schema("", CheckpointsResponse{.task = &task}));
  endpoints.define("Stage", response_schema("A set, or a task outside any set.", server::Stage{}));
  endpoints.define("TaskFile", response_schema("", model::TaskFile{}));
  endpoints.define("TaskPart", response_schema("", PartResponse{.run = run}));
  endpoints.define("TaskAnswer", response_schema("", NodeResultResponse{&answer}));
  endpoints.define("TaskAttempt", response_schema("", model::Attempt{}));
  endpoints.define("TaskFailure", response_schema("", FailureResponse{&task}));
  endpoints.define("TaskType", Schema::choice(names_of(model::TaskType{})));
  endpoints.define("TaskStatus", Schema::choice(names_of(model::TaskStatus{})));
  const auto ends = names_of(RunStatus{}).first(std::to_underlying(RunStatus::paused));
  endpoints.define("FailureReason", Schema::choice(ends.subspan(1)));
}

Task visible(Task task) {
  if (!model::replication_of(task).anonymous) return task;
  task.leases.clear();
  task.node_results.clear();
  task.failures.clear();
  task.refusals.reset();
  task.aborted_run.reset();
  return task;
}

std::string render_task(const server::Views& views, const Task& task, const Outputs* outputs) {
  return render_visible({.task = task,
                         .outputs = outputs,
                         .standing = standing_of(views, task),
                         .kept = &views.resumable});
}

std::string render_task_settings(const TaskSpec& spec) {
  return protocol::to_json(TaskSettingsResponse{spec});
}

server::StoredResponse render_new_task(const model::TaskPtr& task) {
  // The output of a reused result cannot be read here, and must not be shown as empty.
  const Outputs no_output;
  return {.status = 201,
          .body = render_visible({.task = *task, .outputs = task->reused ? nullptr : &no_output}),
          .subject = task->id.to_string()};
}

bool has_output(const Task& task) {
  return task.result() &&
         (task.status == model::TaskStatus::completed || task.reason == RunStatus::exit_code);
}

}  // namespace vcp::rest
