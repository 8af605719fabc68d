// SPDX-License-Identifier: Apache-2.0
#include "request.hpp"

#include <algorithm>
#include <array>

#include "rest/openapi/member_schemas.hpp"
#include "retries/repair.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::server {

template <class Visitor>
void describe(Visitor& visit, Is<RetryOptions::Limits> auto& r) {
  visit(r.gas, {.name = "gas", .least = 1, .greatest = model::kMaxCheckpointedGas});
  visit(r.memory_mb, {.name = "memory_mb", .least = 1, .greatest = 4'096});
  visit(r.output_bytes, {.name = "output_bytes", .greatest = model::kMaxOutputBytes});
  visit(r.files_bytes, {.name = "files_bytes", .greatest = model::kMaxFilesBytes});
  visit(r.scratch_bytes, {.name = "scratch_bytes", .greatest = model::kMaxFilesBytes});
  visit(r.dev_null, {.name = "dev_null", .greatest = 1});
}

template <class Visitor>
void describe(Visitor& visit, Is<RetryOptions::Requirements> auto& r) {
  visit(r.max_execution_time_sec, {.name = "max_execution_time_sec",
                                   .help = "With `resume`, the time used so far counts against it.",
                                   .least = 1,
                                   .greatest = model::kMaxRunSeconds});
}

template <class Visitor>
void describe(Visitor& visit, Is<RetryOptions> auto& r) {
  visit(r.resume, {.name = "resume",
                   .help = "Continue from the kept state. A task that cannot do so starts over, "
                           "and `retry` in the response says why."});
  visit(r.limits, {.name = "limits", .help = "As in a submission."});
  visit(r.requirements, {.name = "requirements"});
  visit(r.checkpoints, {.name = "checkpoints", .help = "Add checkpoints to a task that had none."});
  visit(r.checkpoint_gas, {.name = "checkpoint_gas",
                           .help = "As in a submission. It may change when a task resumes.",
                           .least = 1,
                           .greatest = model::kMaxCheckpointedGas});
  visit(r.suspect, {.name = "suspect",
                    .help = "For a set, or with `/dependents`: repair the doubtful results instead "
                            "of retrying the failed tasks. Repeat the request with each "
                            "`next_cursor`. Releases before 0.6.0 ignore this and the next two."});
  visit(r.indexes, {.name = "indexes",
                    .help = "For a set: only these rows.",
                    .greatest = 999'999,
                    .count = 100'000});
  visit(r.causes, {.name = "causes",
                   .help = "For a set: only rows whose failure has one of these reasons or causes.",
                   .greatest = 64,
                   .count = 64});
}

}  // namespace vcp::server

namespace vcp::rest {

using server::RetryOptions;

namespace {

Result<> check_chosen_causes(const std::vector<std::string>& causes) {
  const auto reasons = names_of(RunStatus{});
  std::vector<std::string_view> known(reasons.begin() + 1,
                                      reasons.begin() + std::to_underlying(RunStatus::paused));
  for (std::uint8_t i = 0; i <= std::to_underlying(FailureCause::predecessor_incomplete); ++i) {
    known.push_back(to_string(static_cast<FailureCause>(i)));
  }
  for (const std::string& cause : causes) {
    if (std::ranges::count(known, cause) > 0) continue;
    std::string list;
    for (const std::string_view name : known) list.append(list.empty() ? "" : ", ").append(name);
    return fail_field("/causes", json::quote(cause) + " is none of " + list);
  }
  return {};
}

/// Refuses the options with which a repair would not be the same run.
Result<> check_repair_options(const RetryOptions& options) {
  const RetryOptions::Limits& limits = options.limits;
  const bool has_limits = limits.gas || limits.memory_mb || limits.output_bytes ||
                          limits.files_bytes || limits.scratch_bytes || limits.dev_null;
  if (options.causes) return fail_field("/causes", "a repair chooses its rows only by index");
  if (!has_limits && !options.resume && !options.checkpoints && !options.checkpoint_gas) return {};
  return fail_field("/suspect",
                    "a repair repeats the same run from its beginning, so it cannot resume, and "
                    "can change no limit but the time");
}

}  // namespace

Result<server::RetryRequest> read_retry_request(std::string_view body) {
  constexpr std::array kOptions{"resume",         "limits",  "requirements", "checkpoints",
                                "checkpoint_gas", "suspect", "indexes",      "causes"};
  // Releases before 0.5.0 ignored the body, so some clients send the task's submission again.
  constexpr std::array kPrograms{"module_id", "module", "wasm_module", "circuit_id"};
  server::RetryRequest request;
  json::Document document;
  const auto given = document.parse(body);
  if (!given && body.find_first_not_of(" \t\r\n") != std::string_view::npos) {
    request.report->warning =
        "the body was ignored, because it is not JSON: " + given.error().message;
  }
  const auto is_given = [&given](std::string_view name) { return given->find(name).has_value(); };
  if (!given || !given->is(json::Kind::object) || std::ranges::none_of(kOptions, is_given) ||
      std::ranges::any_of(kPrograms, is_given)) {
    return request;
  }
  VCP_TRY_ASSIGN(request.options, protocol::read_message<RetryOptions>(*given));
  request.has_options = true;
  RetryOptions& options = request.options;
  if (options.indexes) std::ranges::sort(*options.indexes);
  if (options.causes) VCP_TRY(check_chosen_causes(*options.causes));
  if (options.suspect) VCP_TRY(check_repair_options(options));
  return request;
}

Result<> check_chosen_rows(const RetryOptions& options, const model::SetPtr& set) {
  const auto& indexes = options.indexes;
  if (!set && (indexes || options.causes)) {
    return fail_field(indexes ? "/indexes" : "/causes", "only the retry of a set can choose rows");
  }
  return indexes ? check_chosen_indexes(*indexes, *set) : Result<>();
}

Result<> check_chosen_indexes(std::span<const std::uint32_t> sorted, const model::Set& set) {
  if (sorted.empty() || sorted.back() < set.submitted) return {};
  return fail_field("/indexes", "the set has no task with index " + std::to_string(sorted.back()));
}

const server::RetryReport* report_to_show(const server::RetryRequest& asked) {
  const server::RetryReport& report = *asked.report;
  const bool warns = report.with_old_files > 0 || !report.started_over.empty() || report.warning;
  return asked.has_options || warns ? &report : nullptr;
}

std::string with_retry_report(std::string task, const server::RetryRequest& asked) {
  if (const server::RetryReport* const report = report_to_show(asked)) {
    task.insert(task.size() - 1, R"(,"retry":)" + protocol::to_json(*report, Empty::written));
  }
  return task;
}

void define_retry_schemas(Endpoints& endpoints) {
  endpoints.define("RetryOptions",
                   request_schema("Members that are left out keep the ended task's values. A body "
                                  "with none of them, or one that names a program, is ignored.",
                                  RetryOptions{}));
  endpoints.define("RetryReport", response_schema("", server::RetryReport{}));
  endpoints.define("RepairReport", response_schema("", server::RepairReport{}));
  endpoints.define("RepairedStage", response_schema("", server::RepairedStage{}));
  endpoints.define("Restarts", response_schema("", server::Restarts{}));
}

}  // namespace vcp::rest
