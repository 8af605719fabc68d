// SPDX-License-Identifier: Apache-2.0
#include "retry_request.hpp"

#include <algorithm>
#include <array>

#include "options.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::rest {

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
}

Result<RetryRequest> RetryRequest::read(std::string_view body) {
  constexpr std::array kOptions{"resume", "limits", "requirements", "checkpoints",
                                "checkpoint_gas"};
  RetryRequest request;
  json::Document document;
  const auto given = document.parse(body);
  const auto is_given = [&given](std::string_view name) { return given->find(name).has_value(); };
  if (!given || !given->is(json::Kind::object) || std::ranges::none_of(kOptions, is_given)) {
    return request;
  }
  VCP_TRY_ASSIGN(request.options_, protocol::read_message<RetryOptions>(*given));
  request.has_options_ = true;
  return request;
}

std::string RetryRequest::with_report(std::string task) const {
  if (report() != nullptr) {
    task.insert(task.size() - 1, R"(,"retry":)" + protocol::to_json(*report_, Empty::written));
  }
  return task;
}

Result<> RetryRequest::change(model::TaskSpec& spec) const {
  if (spec.has_checkpoints()) server::set_resume_feature(spec, /*is_required=*/false);
  if (!has_options_) return {};
  if (options_.limits.files_bytes && (*options_.limits.files_bytes > 0) != spec.keeps_files()) {
    return fail_field("/limits/files_bytes",
                      "a retry cannot add or remove /out; submit a new task");
  }
  const model::Limits before = spec.limits;
  const auto replace = [](auto& value, const auto& given) { value = given.value_or(value); };
  replace(spec.limits.gas, options_.limits.gas);
  replace(spec.limits.memory_mb, options_.limits.memory_mb);
  replace(spec.limits.output_bytes, options_.limits.output_bytes);
  replace(spec.limits.files_bytes, options_.limits.files_bytes);
  replace(spec.limits.scratch_bytes, options_.limits.scratch_bytes);
  replace(spec.limits.dev_null, options_.limits.dev_null);
  if (spec.lineage->previous && spec.limits != before) {
    return fail_field("/limits",
                      "after the first segment, only the time limit can change, because the "
                      "receipts of a run must have equal limits; submit the run anew");
  }
  replace(spec.requirements.max_execution_time_sec, options_.requirements.max_execution_time_sec);
  if (options_.checkpoint_gas) spec.checkpoint_gas = options_.checkpoint_gas;
  if (!spec.checkpoints && (options_.checkpoints || options_.checkpoint_gas)) {
    spec.checkpoints = true;
    const bool is_unlimited = !options_.limits.gas && spec.limits.gas == model::kNoGasLimit;
    if (is_unlimited) spec.limits.gas = model::kMaxCheckpointedGas;
  }
  return check_changed_limits(spec);
}

Async<Result<server::RetryStart>> RetryRequest::find_start(State& api, model::TaskPtr ended,
                                                           model::TaskSpec& spec) const {
  server::RetryStart start(report_);
  if (!options_.resume) {
    start.start_over(api.views, *ended);
    co_return start;
  }
  VCP_CO_TRY(co_await api.coordinator.durable(ended->commit));
  const auto load = [&]() -> Result<bool> {
    VCP_TRY(start.try_to_resume(api.views, api.contents, ended, spec));
    return true;
  };
  VCP_CO_TRY(co_await api.pools.quick.run(load));
  co_return start;
}

void define_retry_schemas(Endpoints& endpoints) {
  endpoints.define("RetryOptions",
                   request_schema("Members that are left out keep the ended task's values. A body "
                                  "with none of them is ignored.",
                                  RetryOptions{}));
  endpoints.define("RetryReport", response_schema("", server::RetryReport{}));
  endpoints.define("Restarts", response_schema("", server::Restarts{}));
}

}  // namespace vcp::rest
