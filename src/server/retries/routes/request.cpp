// SPDX-License-Identifier: Apache-2.0
#include "request.hpp"

#include <algorithm>
#include <array>

#include "checkpoints/routes/options.hpp"
#include "content/routes/content.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "retries/repair.hpp"
#include "tasks/routes/proved_calls.hpp"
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
Result<> check_options_of_repair(const RetryOptions& options) {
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

Result<RetryRequest> RetryRequest::read(std::string_view body) {
  constexpr std::array kOptions{"resume",         "limits",  "requirements", "checkpoints",
                                "checkpoint_gas", "suspect", "indexes",      "causes"};
  // Releases before 0.5.0 ignored the body, so some clients send the task's submission again.
  constexpr std::array kPrograms{"module_id", "module", "wasm_module", "circuit_id"};
  RetryRequest request;
  json::Document document;
  const auto given = document.parse(body);
  const auto is_given = [&given](std::string_view name) { return given->find(name).has_value(); };
  if (!given || !given->is(json::Kind::object) || std::ranges::none_of(kOptions, is_given) ||
      std::ranges::any_of(kPrograms, is_given)) {
    return request;
  }
  VCP_TRY_ASSIGN(request.options_, protocol::read_message<RetryOptions>(*given));
  request.has_options_ = true;
  RetryOptions& options = request.options_;
  if (options.indexes) std::ranges::sort(*options.indexes);
  if (options.causes) VCP_TRY(check_chosen_causes(*options.causes));
  if (options.suspect) VCP_TRY(check_options_of_repair(options));
  return request;
}

Result<> RetryRequest::check_rows(const model::SetPtr& set) const {
  const auto& indexes = options_.indexes;
  if (!set && (indexes || options_.causes)) {
    return fail_field(indexes ? "/indexes" : "/causes", "only the retry of a set can choose rows");
  }
  if (!indexes || indexes->empty() || indexes->back() < set->submitted) return {};
  return fail_field("/indexes",
                    "the set has no task with index " + std::to_string(indexes->back()));
}

const server::RetryReport* RetryRequest::report() const {
  const bool warns = report_->with_old_files > 0 || !report_->started_over.empty();
  return has_options_ || warns ? report_.get() : nullptr;
}

std::string RetryRequest::with_report(std::string task) const {
  if (report() != nullptr) {
    task.insert(task.size() - 1, R"(,"retry":)" + protocol::to_json(*report_, Empty::written));
  }
  return task;
}

Async<Result<server::RetryTask>> RetryRequest::prepare(State& api, const http::Principal& who,
                                                       model::TaskPtr ended,
                                                       server::RetryScope scope) const {
  VCP_CO_TRY_ASSIGN(auto spec, server::plan_retry(api.views, *ended, options_, scope));
  if (has_options_) VCP_CO_TRY(check_changed_limits(spec));
  VCP_CO_TRY_ASSIGN(auto submit, co_await prepare_again(api, who, std::move(spec)));
  server::RetryTask retry{
      .ended = ended, .submit = std::move(submit), .start = server::RetryStart(report_)};
  const auto choose = [&]() -> Result<bool> {
    VCP_TRY(retry.start.choose(api.views, api.contents, ended, options_.resume, retry.submit.spec));
    return true;
  };
  if (ended->stretches) {
    VCP_CO_TRY(co_await api.coordinator.durable(ended->commit));
    VCP_CO_TRY(co_await api.pools.quick.run(choose));
  } else {
    VCP_CO_TRY(choose());  // There is nothing to read.
  }
  co_return retry;
}

Async<Result<server::SubmitTask>> prepare_again(State& api, http::Principal who,
                                                model::TaskSpec spec) {
  who.owner = spec.owner;
  Submission again;
  again.keeps_private = spec.is_private();
  again.salt = given_salt(spec);
  again.spec = without_call(std::move(spec));
  model::Payload& input = again.spec.input;
  if (input.content && api.views.blobs.find(who.owner, *input.content)) {
    again.input_blob = *input.content;
  } else if (input.content) {
    VCP_CO_TRY_ASSIGN(auto bytes, co_await read_payload(api, input));
    input.bytes = std::move(bytes);
    input.content.reset();
  }
  if (auto prepared = prepare_now(api, who, again)) co_return std::move(*prepared);
  co_return co_await prepare(api, who, std::move(again));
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
