// SPDX-License-Identifier: Apache-2.0
#include "options.hpp"

#include <optional>
#include <string>
#include <string_view>

#include "content/routes/content.hpp"
#include "engine/local_content.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr std::string_view kNoCopies =
    "cannot be combined with copies of slow tasks, because a task keeps its nodes";

void check_plain_limits(protocol::FieldErrors& errors, const model::TaskSpec& spec) {
  if (spec.requirements.max_execution_time_sec > model::kMaxPlainSeconds) {
    errors.add("/requirements/max_execution_time_sec",
               "more than 3600 seconds needs checkpoints, which allow up to 30 days");
    errors.add_cause(cause_entry(Cause::needs_checkpoints));
  }
  if (spec.limits.gas > model::kNoGasLimit) {
    errors.add("/limits/gas", "more than 10^15 needs checkpoints");
    errors.add_cause(cause_entry(Cause::needs_checkpoints));
  }
}

/// Returns why the task cannot have checkpoints, or an empty string if it can.
std::string_view conflict_with_checkpoints(const model::TaskSpec& spec) {
  if (spec.requirements.min_nodes > 1) return "cannot be used for a gang: min_nodes must be 1";
  if (spec.type == model::TaskType::zk_proof ||
      spec.verification.mode == model::VerificationMode::proof) {
    return "cannot be combined with a proof, which covers a whole run";
  }
  if (!spec.function.empty()) return "cannot be used for an exported function";
  if (spec.segments) return "cannot be combined with segments, in which a program saves itself";
  return spec.copy_group.is_default() ? "" : kNoCopies;
}

bool has_inner_member(protocol::Fields& fields, std::string_view object, std::string_view member) {
  const auto given = fields.value(object);
  return given && given->is(json::Kind::object) && given->find(member);
}

/// Returns why the module has no pausable variant, or an empty string if it has one.
Async<Result<std::string>> find_pause_problem(State& api, Digest module) {
  const auto kept = co_await server::keep_local(api, module);
  if (!kept) co_return std::unexpected(unreadable(kept.error()));
  const auto validate = [&]() -> Result<std::string> {
    const auto binary = api.contents.files().read(module);
    if (!binary) return std::unexpected(unreadable(binary.error()));
    const Result<> valid = api.compiler.validate(*binary, wasm::Variant::pausable);
    if (valid) return "";
    if (valid.error().code == Code::unavailable) return std::unexpected(valid.error());
    return valid.error().message;
  };
  co_return co_await api.pools.quick.run(validate);
}

}  // namespace

void check_checkpoints(protocol::Fields& fields, model::TaskSpec& spec) {
  // The description of a zk_proof task has no such members, so they have not been read.
  const bool is_for_circuit = spec.type == model::TaskType::zk_proof &&
                              (fields.value("checkpoints") || fields.value("checkpoint_gas"));
  if (!spec.has_checkpoints() && !is_for_circuit) return check_plain_limits(fields.errors(), spec);
  if (const std::string_view conflict = conflict_with_checkpoints(spec); !conflict.empty()) {
    return fields.fail("checkpoints", std::string(conflict));
  }
  if (!spec.checkpoints && fields.has("checkpoints")) {
    return fields.fail("checkpoint_gas", "cannot be given if checkpoints is false");
  }
  spec.checkpoints = true;
  if (!has_inner_member(fields, "requirements", "max_execution_time_sec")) {
    spec.requirements.max_execution_time_sec = model::kMaxRunSeconds;
  }
  if (!has_inner_member(fields, "limits", "gas")) spec.limits.gas = model::kMaxCheckpointedGas;
}

Result<> check_changed_limits(const model::TaskSpec& spec) {
  protocol::FieldErrors errors;
  if (!spec.has_checkpoints()) {
    check_plain_limits(errors, spec);
  } else if (const std::string_view conflict = conflict_with_checkpoints(spec); !conflict.empty()) {
    errors.add("/checkpoints", std::string(conflict));
  }
  return errors.result();
}

Async<Result<>> check_pausable(State& api, const wasm::ModuleInfo& info,
                               const model::TaskSpec& spec) {
  if (info.abi != wasm::Abi::wasi_command) {
    co_return fail_field(
        "/checkpoints",
        "cannot be used for an exported function; the module must be a WASI command");
  }
  const model::SetPtr set = spec.set ? api.views.sets.find(spec.set->set) : nullptr;
  if (set && set->spec.owner == spec.owner && set->spec.copies) {
    co_return fail_field("/checkpoints", std::string(kNoCopies));
  }
  std::optional<std::string> problem = api.modules.find_pause_problem(spec.module);
  if (!problem) {
    VCP_CO_TRY_ASSIGN(problem, co_await find_pause_problem(api, spec.module));
    api.modules.put_pause_problem(spec.module, *problem);
  }
  if (problem->empty()) co_return Result<>();
  co_return fail_field("/checkpoints", "cannot be used with this module: " + *problem);
}

}  // namespace vcp::rest
