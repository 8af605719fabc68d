// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "text.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::cli {

namespace {

/// Returns a member, or nullptr if it is absent or null.
const Json* find_member(const Json& object, std::string_view name) {
  const auto member = object.find(std::string(name));
  return member == object.end() || member->is_null() ? nullptr : &*member;
}

template <class T>
void read_value(const Json& value, T& out) {
  value.get_to(out);
}

template <class T>
void read_value(const Json& value, std::optional<T>& out) {
  out = value.get<T>();
}

template <class T>
void read_value(const Json& object, Members<T>& out) {
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    if (!value.is_null()) out.emplace_back(name, value.template get<T>());
  }
}

template <class T>
void read_value(const Json& object, Members<std::optional<T>>& out) {
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    out.emplace_back(name, std::nullopt);
    if (!value.is_null()) read_value(value, out.back().second);
  }
}

/// Reads members, given as pairs of a name and a variable. Throws if one has the wrong type.
template <class T, class... Rest>
void read_members(const Json& object, std::string_view name, T& out, Rest&... rest) {
  if (const Json* const member = find_member(object, name)) read_value(*member, out);
  if constexpr (sizeof...(rest) > 0) read_members(object, rest...);
}

}  // namespace

// nlohmann/json finds these functions by argument-dependent lookup.
// NOLINTBEGIN(misc-use-internal-linkage)

void from_json(const Json& object, TaskResultInfo::File& r) {
  read_members(object, "path", r.path, "sha256", r.sha256, "size", r.size);
}

void from_json(const Json& object, TaskResultInfo::LogCut& r) {
  read_members(object, "offset", r.offset, "omitted_bytes", r.omitted_bytes);
}

void from_json(const Json& object, TaskResultInfo& r) {
  read_members(object, "output", r.output, "log", r.log, "log_truncated", r.log_truncated,
               "log_cut", r.log_cut, "exit_code", r.exit_code, "files_sha256", r.files_sha256,
               "files", r.files);
}

void from_json(const Json& object, TaskInfo::Answer& r) {
  read_members(object, "rank", r.rank, "judgement", r.judgement);
}

void from_json(const Json& object, TaskInfo::Failure& r) {
  read_members(object, "reason", r.reason, "detail", r.detail);
}

void from_json(const Json& object, TaskInfo& r) {
  read_members(object, "task_id", r.task_id, "status", r.status, "proof_id", r.proof_id, "set_id",
               r.set_id, "run_progress", r.run_progress, "next_segment", r.next_segment,
               "set_index", r.set_index, "segments", r.segments, "segment_index", r.segment_index,
               "parameters", r.parameters, "assigned_nodes", r.assigned_nodes, "answers", r.answers,
               "result", r.result, "failure", r.failure, "retry_id", r.retry_id);
  r.is_suspect = find_member(object, "suspect") != nullptr;
}

void from_json(const Json& object, TaskPage& r) {
  read_members(object, "items", r.items, "next_cursor", r.next_cursor);
}

void from_json(const Json& object, TaskExplanation::Constraint& r) {
  read_members(object, "constraint", r.constraint, "nodes_removed", r.nodes_removed);
}

void from_json(const Json& object, TaskExplanation& r) {
  read_members(object, "waiting_for", r.waiting_for, "explanation", r.explanation, "nodes_total",
               r.nodes_total, "constraints", r.constraints);
  r.is_preparing = find_member(object, "preparing") != nullptr;
  r.has_missing_nodes = find_member(object, "nodes_missing") != nullptr;
}

void from_json(const Json& object, TaskEvent& r) {
  read_members(object, "text", r.text, "status", r.status, "from", r.from, "omitted_bytes",
               r.omitted_bytes, "log_truncated", r.log_truncated);
}

void from_json(const Json& object, ProblemInfo& r) {
  read_members(object, "status", r.status, "detail", r.detail);
}

void from_json(const Json& object, BatchLine& r) { read_members(object, "problem", r.problem); }

void from_json(const Json& object, SetInfo& r) {
  read_members(object, "status", r.status, "tasks", r.tasks, "pending", r.pending, "completed",
               r.completed, "failed", r.failed, "cancelled", r.cancelled, "seconds_left",
               r.seconds_left, "given_up", r.given_up, "copies_started", r.copies_started,
               "copies_won", r.copies_won);
}

void from_json(const Json& object, RetriedStages::Stage& r) {
  read_members(object, "id", r.id, "is_set", r.is_set, "retry_id", r.retry_id, "refusal",
               r.refusal);
}

void from_json(const Json& object, RetriedStages& r) { read_members(object, "stages", r.stages); }

void from_json(const Json& object, ModuleSummary& r) {
  read_members(object, "module_id", r.module_id, "abi", r.abi, "imports", r.imports);
}

void from_json(const Json& object, CircuitInfo::File& r) {
  read_members(object, "sha256", r.sha256);
}

void from_json(const Json& object, CircuitInfo& r) {
  read_members(object, "circuit_id", r.circuit_id, "proving_key", r.proving_key,
               "witness_generator", r.witness_generator);
  r.has_function = find_member(object, "function") != nullptr;
}

void from_json(const Json& object, JobInfo::Cohort& r) {
  read_members(object, "accepted", r.accepted, "target_clients", r.target_clients);
}

void from_json(const Json& object, JobInfo& r) {
  read_members(object, "job_id", r.job_id, "name", r.name, "state", r.state, "reason", r.reason,
               "round", r.round, "rounds", r.rounds, "affordable_rounds", r.affordable_rounds,
               "cohort", r.cohort, "waiting_for", r.waiting_for);
}

void from_json(const Json& object, RoundInfo::Evaluation& r) {
  read_members(object, "client_count", r.client_count, "metrics", r.metrics);
}

void from_json(const Json& object, RoundInfo& r) {
  read_members(object, "round", r.round, "client_count", r.client_count, "metrics", r.metrics,
               "epsilon_spent", r.epsilon_spent, "evaluation", r.evaluation);
}

void from_json(const Json& object, DeletionCounts& r) {
  read_members(object, "deleted", r.deleted, "unfinished", r.unfinished, "in_sets", r.in_sets,
               "needed", r.needed, "bytes", r.bytes);
}

// NOLINTEND(misc-use-internal-linkage)

template <class Response>
Result<Response> parse_response(std::string_view text) try {
  VCP_TRY_ASSIGN(const Json object, parse_json(text));
  return object.get<Response>();
} catch (const Json::exception& error) {
  const std::string_view reason = error.what();  // begins with an id in brackets
  return fail(Code::malformed, "the server's response has an unexpected form:" +
                                   std::string(reason.substr(reason.find(']') + 1)));
}

template Result<TaskInfo> parse_response(std::string_view);
template Result<TaskPage> parse_response(std::string_view);
template Result<TaskExplanation> parse_response(std::string_view);
template Result<TaskEvent> parse_response(std::string_view);
template Result<BatchLine> parse_response(std::string_view);
template Result<SetInfo> parse_response(std::string_view);
template Result<RetriedStages> parse_response(std::string_view);
template Result<ModuleSummary> parse_response(std::string_view);
template Result<CircuitInfo> parse_response(std::string_view);
template Result<JobInfo> parse_response(std::string_view);
template Result<RoundInfo> parse_response(std::string_view);
template Result<DeletionCounts> parse_response(std::string_view);

Result<std::string> string_member(const Result<std::string>& response, std::string_view name) {
  VCP_TRY(response);
  VCP_TRY_ASSIGN(const Json object, parse_json(*response));
  const Json* const member = find_member(object, name);
  return member != nullptr && member->is_string() ? member->get<std::string>() : std::string();
}

std::string TaskInfo::outcome() const {
  // The reason of a cancelled task only repeats its status, and its detail may begin with it.
  if (failure.reason == status && failure.detail.starts_with(status)) return failure.detail;
  std::string text = status;
  if (!failure.reason.empty() && failure.reason != status) text += ": " + failure.reason;
  if (!failure.detail.empty()) text += ": " + failure.detail;
  return text;
}

Result<std::string> TaskInfo::output() const {
  auto bytes = from_base64(result && result->output ? *result->output : std::string_view());
  if (!bytes) return fail(Code::malformed, "the server's response has no valid output");
  return std::move(*bytes);
}

bool ModuleSummary::may_import(std::string_view function) const {
  const std::string suffix = "." + std::string(function);
  return !imports || std::ranges::any_of(*imports, [&suffix](const std::string& import) {
    return import.ends_with(suffix);
  });
}

}  // namespace vcp::cli
