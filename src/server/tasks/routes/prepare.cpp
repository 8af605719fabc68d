// SPDX-License-Identifier: Apache-2.0
// Resolves, validates and stores the parts of a submission before it reaches the scheduler.

#include <unordered_map>

#include "checkpoints/routes/options.hpp"
#include "content/routes/content.hpp"
#include "input_files.hpp"
#include "modules/routes/modules.hpp"
#include "nodes/node_protocol.hpp"
#include "proofs/requirement.hpp"
#include "proved_calls.hpp"
#include "rest/state.hpp"
#include "submission.hpp"
#include "tasks/short_ids.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::Contents;
using server::no_such_input_blob;
using server::no_such_module;
using server::resolve_proof;
using server::runs_module;
using server::SubmitTask;

namespace {

/// Resolves the module's name to its digest, if the submission uses a name.
Result<> resolve_module_name(State& api, const http::Principal& who, Submission& submission) {
  if (submission.module.empty()) return {};
  const auto module = api.views.modules.find_usable(who.owner, submission.module);
  if (!module) return fail_field("/module", "there is no module with this name");
  submission.spec.module = module->digest;
  return {};
}

/// Checks the task's call, and restricts the task to nodes that can run the module.
Result<> bind_to_module(const wasm::ModuleInfo& info, model::TaskSpec& spec) {
  if (!spec.success_codes.is_default() &&
      (info.abi != wasm::Abi::wasi_command || !spec.function.empty())) {
    return fail_field("/success_codes", "needs a WASI command, not an exported function");
  }
  if (auto features = features_for(info); !features.empty()) {
    model::Constraints wanted = *spec.requirements.constraints;
    wanted.features = std::move(features);
    spec.requirements.constraints = std::move(wanted);
  }
  return wasm::check_call(info, spec.function, spec.args);
}

/// Resolves `input_blob` to the task's input, if the submission uses a blob.
Result<> resolve_input_blob(State& api, const http::Principal& who, Submission& submission) {
  if (!submission.input_blob) return {};
  const auto blob = api.views.blobs.find(who.owner, *submission.input_blob);
  if (!blob) return no_such_input_blob();
  submission.spec.input = {.bytes = {}, .content = blob->digest, .size = blob->size};
  return {};
}

/// Like server::expand_id, but blames the member at `pointer` if there is no single match.
Result<model::WorkId> expand_member(State& api, const std::string& text,
                                    const server::IdScope& scope, std::string pointer) {
  Result<model::WorkId> id = server::expand_id(api.views, text, scope);
  if (id || id.error().code != Code::not_found) return id;
  auto refusal = fail_field(std::move(pointer), id.error().message);
  if (const auto cause = cause_of(id.error())) {
    refusal.error().fields.push_back(cause_entry(*cause));
  }
  return refusal;
}

/// Expands the short ids in `set_id`, `after` and `from`.
Result<> expand_short_ids(State& api, const http::Principal& who, Submission& submission) {
  model::TaskSpec& spec = submission.spec;
  if (!submission.short_set_id.empty()) {
    const server::IdScope sets{.owner = who.owner, .tasks = false};
    VCP_TRY_ASSIGN(const auto id, expand_member(api, submission.short_set_id, sets, "/set_id"));
    spec.set = model::SetPosition{.set = {id.bytes}, .index = spec.set->index};
  }
  // Otherwise the first tasks of a set could make a short id ambiguous for the rest.
  server::IdScope scope{.owner = who.owner};
  if (spec.set) scope.older_than = spec.set->set;
  if (!submission.short_after.empty()) {
    model::After after = *spec.after;
    for (const auto& [i, text] : submission.short_after) {
      VCP_TRY_ASSIGN(const auto id, expand_member(api, text, scope, json::pointer("/after", i)));
      after.work[i] = id;
    }
    spec.after = std::move(after);
  }
  std::unordered_map<std::string, model::WorkId> known;  // Thousands of files may name one task.
  for (std::size_t i = 0; i < submission.files.size(); ++i) {
    std::optional<std::string>& from = submission.files[i].from;
    if (!from || !server::is_short_id(*from)) continue;
    if (!known.contains(*from)) {
      const std::string pointer = json::pointer("/files", i) + "/from";
      VCP_TRY_ASSIGN(const auto id, expand_member(api, *from, scope, pointer));
      known.emplace(*from, id);
    }
    from = known.at(*from).to_string();
  }
  return {};
}

bool is_large(const model::Payload& payload) {
  return payload.bytes.size() > server::kMaxRecordBytes;
}

}  // namespace

Result<> QuickPreparer::find_module(const Digest& module) {
  if (module == module_) return {};
  const auto found = api_.views.modules.find_usable(who_.owner, module);
  if (!found) return no_such_module();
  module_ = module;
  program_ = found->shown_name();
  info_ = api_.modules.find(module);
  return {};
}

Result<bool> QuickPreparer::operator()(Submission& submission) {
  model::TaskSpec& spec = submission.spec;
  if (submission.wasm_module || is_large(spec.input)) return false;
  if (!submission.files.empty() || spec.files || spec.borrowed || spec.keeps_files()) return false;
  if (spec.has_scratch() || spec.limits.dev_null > 0 || spec.has_checkpoints()) return false;
  if (!submission.short_set_id.empty() || !submission.short_after.empty()) return false;
  if (!has_room_) {
    VCP_TRY(api_.contents.has_room());
    has_room_ = true;
  }
  VCP_TRY(resolve_module_name(api_, who_, submission));
  if (runs_module(spec)) {
    VCP_TRY(find_module(spec.module));
    if (!info_) return false;
    if (spec.program.is_default()) spec.program = program_;
  }
  VCP_TRY(resolve_proof(api_.views, who_.owner, spec));
  if (is_proved_call(api_, who_.owner, submission)) return false;
  VCP_TRY(resolve_input_blob(api_, who_, submission));
  VCP_TRY(runs_module(spec) ? bind_to_module(*info_, spec) : Result<>());
  spec.owner = who_.owner;
  return true;
}

std::optional<Result<SubmitTask>> prepare_now(State& api, const http::Principal& who,
                                              Submission& submission) {
  VCP_TRY_ASSIGN(const bool done, QuickPreparer(api, who)(submission));
  if (!done) return std::nullopt;
  return std::make_optional<Result<SubmitTask>>(std::in_place, std::move(submission.spec));
}

Async<Result<SubmitTask>> prepare(State& api, const http::Principal& who, Submission submission) {
  SubmitTask prepared;
  model::TaskSpec& spec = submission.spec;
  VCP_CO_TRY(check_storage(api, who.owner, spec.input.bytes));
  VCP_CO_TRY(resolve_module_name(api, who, submission));
  VCP_CO_TRY(resolve_input_blob(api, who, submission));
  VCP_CO_TRY(expand_short_ids(api, who, submission));
  VCP_CO_TRY(resolve_files(api, who, submission));
  VCP_CO_TRY(resolve_proof(api.views, who.owner, spec));

  ModuleInfoCache::Ptr info;
  if (submission.wasm_module) {
    auto stored = co_await store_module(api, who.owner, std::move(*submission.wasm_module));
    if (!stored) {
      Error error = without_cause(stored.error());
      if (error.fields.empty()) error.fields = {{"/wasm_module", error.message}};
      if (error.code == Code::malformed) error.code = Code::invalid;
      co_return std::unexpected(std::move(error));
    }
    info = stored->info;
    spec.module = stored->record.digest;
    prepared.pins.push_back(std::move(stored->pin));
    if (!api.views.modules.find(who.owner, spec.module)) {
      prepared.module = std::move(stored->record);
    }
  } else if (runs_module(spec)) {
    const auto module = api.views.modules.find_usable(who.owner, spec.module);
    if (!module) co_return no_such_module();
    if (spec.program.is_default()) spec.program = module->shown_name();
    VCP_CO_TRY_ASSIGN(auto found, co_await module_info(api, spec.module));
    info = found;
  }
  spec.owner = who.owner;
  if (info && spec.has_checkpoints()) VCP_CO_TRY(co_await check_pausable(api, *info, spec));
  VCP_CO_TRY(info ? bind_to_module(*info, spec) : Result<>());

  VCP_CO_TRY(info ? check_files(api, *info, spec) : Result<>());
  VCP_CO_TRY(check_scratch(api, info.get(), spec));
  if (spec.files) {
    model::TaskFiles files = *spec.files;
    server::Pool& pool =
        std::ranges::any_of(files.contents, is_large) ? api.pools.for_content() : api.pools.quick;
    VCP_CO_TRY_ASSIGN(auto pins,
                      co_await pool.run([&] { return store_files(api.contents, files); }));
    std::ranges::move(pins, std::back_inserter(prepared.pins));
    spec.files = std::move(files);
  }
  if (is_proved_call(api, who.owner, submission)) {
    const auto tie = [&]() -> Result<bool> {
      const Result<> tied = tie_to_call(api, who.owner, submission);
      return tied ? Result<bool>(true) : std::unexpected(tied.error());
    };
    VCP_CO_TRY(co_await api.pools.for_content().run(tie));
  }
  if (is_large(spec.input)) {
    VCP_CO_TRY_ASSIGN(auto pin, co_await api.pools.for_content().run(
                                    [&] { return api.contents.put(spec.input.bytes); }));
    spec.input.content = pin.digest();
    spec.input.bytes.clear();
    prepared.pins.push_back(std::move(pin));
  }
  prepared.spec = std::move(spec);
  co_return prepared;
}

}  // namespace vcp::rest
