// SPDX-License-Identifier: Apache-2.0
// Generated from the OpenAPI document by scripts/generate-responses. Do not edit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

// clang-format off
namespace vcp::cli {

/// The members of a JSON object, in order.
template <class Value>
using Members = std::vector<std::pair<std::string, Value>>;

struct TaskFile {
  std::string path;
  std::string sha256;
  std::optional<std::uint64_t> size;
  void describe(auto visit) { visit("path", path, "sha256", sha256, "size", size); }
};

struct LogCut {
  std::uint64_t offset = 0;
  std::uint64_t omitted_bytes = 0;
  void describe(auto visit) { visit("offset", offset, "omitted_bytes", omitted_bytes); }
};

struct TaskResultInfo {
  std::optional<std::string> output;
  std::string log;
  bool log_truncated = false;
  LogCut log_cut;
  std::int64_t exit_code = 0;
  bool memory_refused = false;
  std::string files_sha256;
  std::vector<TaskFile> files;
  void describe(auto visit) { visit("output", output, "log", log, "log_truncated", log_truncated,
    "log_cut", log_cut, "exit_code", exit_code, "memory_refused", memory_refused, "files_sha256",
    files_sha256, "files", files); }
};

struct TaskAnswer {
  std::uint64_t rank = 0;
  std::string judgement;
  void describe(auto visit) { visit("rank", rank, "judgement", judgement); }
};

struct TaskFailure {
  std::string reason;
  std::string detail;
  std::optional<std::vector<std::string>> causes;
  void describe(auto visit) { visit("reason", reason, "detail", detail, "causes", causes); }
};

struct ResumableState {
  std::string until;
  void describe(auto visit) { visit("until", until); }
};

struct TaskCheckpoints {
  std::uint64_t count = 0;
  std::uint64_t gas_used = 0;
  double time_used_sec = 0;
  std::string log;
  LogCut log_cut;
  std::optional<ResumableState> resumable;
  void describe(auto visit) { visit("count", count, "gas_used", gas_used, "time_used_sec",
    time_used_sec, "log", log, "log_cut", log_cut, "resumable", resumable); }
};

struct StageId {
  std::string id;
  bool is_set = false;
  void describe(auto visit) { visit("id", id, "is_set", is_set); }
};

struct TaskInfo {
  std::string task_id;
  std::string status;
  std::string proof_id;
  std::string set_id;
  std::string run_progress;
  std::string next_segment;
  std::string retry_id;
  bool suspect = false;
  std::uint64_t set_index = 0;
  std::optional<std::uint64_t> segments;
  std::optional<std::uint64_t> segment_index;
  bool keep_state = false;
  Members<std::string> parameters;
  std::vector<std::string> assigned_nodes;
  std::vector<TaskAnswer> answers;
  std::optional<TaskResultInfo> result;
  TaskFailure failure;
  bool unsafe_development_key = false;
  std::optional<TaskCheckpoints> checkpoints;
  bool suspect_inputs = false;
  std::vector<StageId> suspect_sources;
  std::string repair_of;
  std::string repaired_as;
  std::string retried_as;
  std::string reused_from;
  std::string name;
  void describe(auto visit) { visit("task_id", task_id, "status", status, "proof_id", proof_id,
    "set_id", set_id, "run_progress", run_progress, "next_segment", next_segment, "retry_id",
    retry_id, "suspect", suspect, "set_index", set_index, "segments", segments, "segment_index",
    segment_index, "keep_state", keep_state, "parameters", parameters, "assigned_nodes",
    assigned_nodes, "answers", answers, "result", result, "failure", failure,
    "unsafe_development_key", unsafe_development_key, "checkpoints", checkpoints, "suspect_inputs",
    suspect_inputs, "suspect_sources", suspect_sources, "repair_of", repair_of, "repaired_as",
    repaired_as, "retried_as", retried_as, "reused_from", reused_from, "name", name); }
};

struct PartialFile {
  std::string path;
  std::uint64_t size = 0;
  void describe(auto visit) { visit("path", path, "size", size); }
};

struct PartialOutput {
  std::string state;
  std::uint64_t checkpoints = 0;
  bool suspect = false;
  std::uint64_t output_size = 0;
  std::vector<PartialFile> files;
  std::uint64_t files_omitted = 0;
  void describe(auto visit) { visit("state", state, "checkpoints", checkpoints, "suspect", suspect,
    "output_size", output_size, "files", files, "files_omitted", files_omitted); }
};

struct TaskLimits {
  std::uint64_t scratch_bytes = 0;
  void describe(auto visit) { visit("scratch_bytes", scratch_bytes); }
};

struct TaskSettings {
  TaskLimits limits;
  void describe(auto visit) { visit("limits", limits); }
};

struct TaskOrigin {
  std::string module_id;
  std::vector<std::string> argv;
  std::string created_at;
  void describe(auto visit) { visit("module_id", module_id, "argv", argv, "created_at", created_at);
    }
};

struct AskedVerification {
  std::string mode;
  std::uint64_t agree = 0;
  bool referee = false;
  std::optional<double> probability;
  void describe(auto visit) { visit("mode", mode, "agree", agree, "referee", referee, "probability",
    probability); }
};

struct TaskAssurance {
  AskedVerification verification;
  bool quorum_not_drawn = false;
  void describe(auto visit) { visit("verification", verification, "quorum_not_drawn",
    quorum_not_drawn); }
};

struct TaskPage {
  std::optional<std::vector<TaskInfo>> items;
  std::string next_cursor;
  void describe(auto visit) { visit("items", items, "next_cursor", next_cursor); }
};

struct CancelledIds {
  std::vector<std::string> cancelled;
  void describe(auto visit) { visit("cancelled", cancelled); }
};

struct TimelineAttempt {
  std::uint64_t number = 0;
  std::string node_id;
  std::uint64_t rank = 0;
  std::string purpose;
  std::string started_at;
  std::string ended_at;
  std::string outcome;
  std::string detail;
  std::string judgement;
  std::uint64_t log_bytes = 0;
  std::string log;
  LogCut log_cut;
  bool log_partial = false;
  std::string log_shortened_by;
  void describe(auto visit) { visit("number", number, "node_id", node_id, "rank", rank, "purpose",
    purpose, "started_at", started_at, "ended_at", ended_at, "outcome", outcome, "detail", detail,
    "judgement", judgement, "log_bytes", log_bytes, "log", log, "log_cut", log_cut, "log_partial",
    log_partial, "log_shortened_by", log_shortened_by); }
};

struct LaterCheck {
  std::string at;
  std::string outcome;
  std::string detail;
  void describe(auto visit) { visit("at", at, "outcome", outcome, "detail", detail); }
};

struct TaskTimeline {
  bool anonymous = false;
  std::uint64_t attempts_omitted = 0;
  std::string coordinator_run;
  std::optional<LaterCheck> later_check;
  std::vector<TimelineAttempt> attempts;
  void describe(auto visit) { visit("anonymous", anonymous, "attempts_omitted", attempts_omitted,
    "coordinator_run", coordinator_run, "later_check", later_check, "attempts", attempts); }
};

struct CheckFinding {
  std::string task_id;
  std::optional<std::uint64_t> index;
  std::string outcome;
  std::vector<std::string> nodes;
  std::string detail;
  void describe(auto visit) { visit("task_id", task_id, "index", index, "outcome", outcome, "nodes",
    nodes, "detail", detail); }
};

struct CheckInfo {
  std::string status;
  std::string verdict;
  std::string summary;
  std::string created_at;
  std::uint64_t not_ended = 0;
  std::uint64_t drawn = 0;
  std::uint64_t right = 0;
  std::uint64_t wrong = 0;
  std::uint64_t not_compared = 0;
  std::vector<CheckFinding> findings;
  std::vector<StageId> sources;
  bool is_yielding = false;
  void describe(auto visit) { visit("status", status, "verdict", verdict, "summary", summary,
    "created_at", created_at, "not_ended", not_ended, "drawn", drawn, "right", right, "wrong",
    wrong, "not_compared", not_compared, "findings", findings, "sources", sources, "is_yielding",
    is_yielding); }
};

struct DistrustedNode {
  bool has_left = false;
  bool was_caught = false;
  std::uint64_t earlier_nodes = 0;
  void describe(auto visit) { visit("has_left", has_left, "was_caught", was_caught, "earlier_nodes",
    earlier_nodes); }
};

struct ExplainedConstraint {
  std::string constraint;
  std::uint64_t nodes_removed = 0;
  void describe(auto visit) { visit("constraint", constraint, "nodes_removed", nodes_removed); }
};

struct TaskExplanation {
  std::string waiting_for;
  std::string explanation;
  std::uint64_t nodes_total = 0;
  std::uint64_t nodes_eligible = 0;
  std::optional<std::vector<ExplainedConstraint>> constraints;
  std::optional<std::vector<std::string>> preparing;
  std::optional<std::uint64_t> nodes_missing;
  std::optional<std::uint64_t> advised_checkpoint_gas;
  void describe(auto visit) { visit("waiting_for", waiting_for, "explanation", explanation,
    "nodes_total", nodes_total, "nodes_eligible", nodes_eligible, "constraints", constraints,
    "preparing", preparing, "nodes_missing", nodes_missing, "advised_checkpoint_gas",
    advised_checkpoint_gas); }
};

struct ProblemInfo {
  std::uint64_t status = 0;
  std::string detail;
  void describe(auto visit) { visit("status", status, "detail", detail); }
};

struct BatchLine {
  std::optional<ProblemInfo> problem;
  void describe(auto visit) { visit("problem", problem); }
};

struct SetInfo {
  std::string status;
  std::uint64_t tasks = 0;
  std::uint64_t pending = 0;
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t cancelled = 0;
  std::optional<double> seconds_left;
  std::string given_up;
  std::optional<std::uint64_t> copies_started;
  std::uint64_t copies_won = 0;
  std::uint64_t submitted = 0;
  std::uint64_t never_submitted = 0;
  std::uint64_t repairing = 0;
  std::uint64_t results_changed = 0;
  std::uint64_t suspect = 0;
  std::uint64_t suspect_inputs = 0;
  std::vector<StageId> suspect_sources;
  std::string name;
  void describe(auto visit) { visit("status", status, "tasks", tasks, "pending", pending,
    "completed", completed, "failed", failed, "cancelled", cancelled, "seconds_left", seconds_left,
    "given_up", given_up, "copies_started", copies_started, "copies_won", copies_won, "submitted",
    submitted, "never_submitted", never_submitted, "repairing", repairing, "results_changed",
    results_changed, "suspect", suspect, "suspect_inputs", suspect_inputs, "suspect_sources",
    suspect_sources, "name", name); }
};

struct Restarts {
  std::string reason;
  std::string detail;
  std::uint64_t tasks = 0;
  void describe(auto visit) { visit("reason", reason, "detail", detail, "tasks", tasks); }
};

struct RetryReport {
  std::uint64_t tasks = 0;
  std::uint64_t resumed = 0;
  std::vector<Restarts> started_over;
  std::uint64_t with_old_files = 0;
  std::uint64_t further_states = 0;
  std::string further_task_id;
  void describe(auto visit) { visit("tasks", tasks, "resumed", resumed, "started_over",
    started_over, "with_old_files", with_old_files, "further_states", further_states,
    "further_task_id", further_task_id); }
};

struct RepairedStage {
  std::string id;
  bool is_set = false;
  std::string retry_id;
  std::uint64_t changed = 0;
  std::uint64_t unchanged = 0;
  std::uint64_t failed = 0;
  std::uint64_t left = 0;
  std::string refusal;
  void describe(auto visit) { visit("id", id, "is_set", is_set, "retry_id", retry_id, "changed",
    changed, "unchanged", unchanged, "failed", failed, "left", left, "refusal", refusal); }
};

struct RepairReport {
  std::uint64_t running = 0;
  std::uint64_t changed = 0;
  std::uint64_t unchanged = 0;
  std::uint64_t failed = 0;
  std::uint64_t left = 0;
  std::vector<RepairedStage> stages;
  std::string warning;
  void describe(auto visit) { visit("running", running, "changed", changed, "unchanged", unchanged,
    "failed", failed, "left", left, "stages", stages, "warning", warning); }
};

struct RetryResponse {
  std::optional<RetryReport> retry;
  std::optional<RepairReport> repair;
  void describe(auto visit) { visit("retry", retry, "repair", repair); }
};

struct AdvisedRetry {
  std::string id;
  bool is_set = false;
  std::string cause;
  std::uint64_t tasks = 0;
  bool by_cause = false;
  std::optional<std::uint64_t> index;
  std::uint64_t resumed = 0;
  std::string kept_until;
  bool dependents = false;
  void describe(auto visit) { visit("id", id, "is_set", is_set, "cause", cause, "tasks", tasks,
    "by_cause", by_cause, "index", index, "resumed", resumed, "kept_until", kept_until,
    "dependents", dependents); }
};

struct RetryAdvice {
  std::vector<AdvisedRetry> retries;
  void describe(auto visit) { visit("retries", retries); }
};

struct RetriedStage {
  std::string id;
  bool is_set = false;
  std::string retry_id;
  std::string refusal;
  void describe(auto visit) { visit("id", id, "is_set", is_set, "retry_id", retry_id, "refusal",
    refusal); }
};

struct RetriedStages {
  std::vector<RetriedStage> stages;
  void describe(auto visit) { visit("stages", stages); }
};

struct ModuleSummary {
  std::string module_id;
  std::string abi;
  std::optional<std::vector<std::string>> imports;
  std::vector<std::string> exports;
  void describe(auto visit) { visit("module_id", module_id, "abi", abi, "imports", imports,
    "exports", exports); }
};

struct CircuitFileInfo {
  std::string sha256;
  void describe(auto visit) { visit("sha256", sha256); }
};

struct CircuitInfo {
  std::string circuit_id;
  CircuitFileInfo proving_key;
  CircuitFileInfo witness_generator;
  std::optional<std::monostate> function;
  void describe(auto visit) { visit("circuit_id", circuit_id, "proving_key", proving_key,
    "witness_generator", witness_generator, "function", function); }
};

struct JobCohort {
  std::uint64_t accepted = 0;
  std::uint64_t target_clients = 0;
  void describe(auto visit) { visit("accepted", accepted, "target_clients", target_clients); }
};

struct KeepBest {
  std::string metric;
  void describe(auto visit) { visit("metric", metric); }
};

struct BestModel {
  std::uint64_t round = 0;
  double value = 0;
  std::uint64_t client_count = 0;
  bool clipped = false;
  std::uint64_t rounds_not_compared = 0;
  bool plateau = false;
  void describe(auto visit) { visit("round", round, "value", value, "client_count", client_count,
    "clipped", clipped, "rounds_not_compared", rounds_not_compared, "plateau", plateau); }
};

struct JobInfo {
  std::string job_id;
  std::string name;
  std::string state;
  std::string reason;
  std::uint64_t round = 0;
  std::uint64_t rounds = 0;
  std::optional<std::uint64_t> affordable_rounds;
  JobCohort cohort;
  std::vector<std::string> waiting_for;
  std::vector<std::string> warnings;
  std::optional<KeepBest> keep_best;
  std::optional<BestModel> best;
  void describe(auto visit) { visit("job_id", job_id, "name", name, "state", state, "reason",
    reason, "round", round, "rounds", rounds, "affordable_rounds", affordable_rounds, "cohort",
    cohort, "waiting_for", waiting_for, "warnings", warnings, "keep_best", keep_best, "best", best);
    }
};

struct RoundEvaluation {
  std::uint64_t client_count = 0;
  Members<std::optional<double>> metrics;
  Members<std::uint64_t> metric_clients;
  void describe(auto visit) { visit("client_count", client_count, "metrics", metrics,
    "metric_clients", metric_clients); }
};

struct RoundInfo {
  std::uint64_t round = 0;
  std::uint64_t client_count = 0;
  Members<std::optional<double>> metrics;
  Members<std::uint64_t> metric_clients;
  bool clipped = false;
  std::optional<double> epsilon_spent;
  std::optional<double> record_epsilon_claimed;
  RoundEvaluation evaluation;
  void describe(auto visit) { visit("round", round, "client_count", client_count, "metrics",
    metrics, "metric_clients", metric_clients, "clipped", clipped, "epsilon_spent", epsilon_spent,
    "record_epsilon_claimed", record_epsilon_claimed, "evaluation", evaluation); }
};

struct DeletionCounts {
  std::uint64_t deleted = 0;
  std::uint64_t unfinished = 0;
  std::uint64_t in_sets = 0;
  std::uint64_t needed = 0;
  std::optional<std::uint64_t> bytes;
  void describe(auto visit) { visit("deleted", deleted, "unfinished", unfinished, "in_sets",
    in_sets, "needed", needed, "bytes", bytes); }
};

struct NodeCapabilities {
  double memory_gb = 0;
  void describe(auto visit) { visit("memory_gb", memory_gb); }
};

struct NodeSummary {
  std::string owner;
  NodeCapabilities capabilities;
  std::uint64_t threads = 0;
  Members<std::string> labels;
  void describe(auto visit) { visit("owner", owner, "capabilities", capabilities, "threads",
    threads, "labels", labels); }
};

struct DemandGroup {
  std::uint64_t memory_mb = 0;
  bool fits_pool = false;
  std::uint64_t threads = 0;
  void describe(auto visit) { visit("memory_mb", memory_mb, "fits_pool", fits_pool, "threads",
    threads); }
};

struct DemandInfo {
  std::uint64_t threads = 0;
  std::uint64_t waiting_threads = 0;
  std::uint64_t min_nodes = 0;
  std::vector<DemandGroup> groups;
  void describe(auto visit) { visit("threads", threads, "waiting_threads", waiting_threads,
    "min_nodes", min_nodes, "groups", groups); }
};

struct ReportedLimits {
  std::optional<std::uint64_t> max_blob_bytes;
  std::optional<std::uint64_t> max_scratch_bytes;
  void describe(auto visit) { visit("max_blob_bytes", max_blob_bytes, "max_scratch_bytes",
    max_scratch_bytes); }
};

}  // namespace vcp::cli
