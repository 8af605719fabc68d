// SPDX-License-Identifier: Apache-2.0
#include "partial_output.hpp"

#include <string>
#include <utility>

#include "content/routes/content.hpp"
#include "engine/local_content.hpp"
#include "nodes/routes/state_upload.hpp"
#include "state/tasks/resumable_states.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

std::unexpected<Error> no_partial_output(const std::string& why) {
  return fail(Code::conflict, "the task has no partial output: " + why);
}

/// Returns a verified part whose state has a file. The task must be durable if it has ended.
Result<model::VerifiedPart> find_last_verified(State& api, const model::Task& task) {
  if (task.status == model::TaskStatus::completed) {
    return no_partial_output("it is completed, and has its whole result");
  }
  if (!task.stretches) return no_partial_output("it was submitted without checkpoints");
  const auto has_file = [](const model::VerifiedPart& part) {
    return part.state && part.state->file.content;
  };
  const model::VerifiedPart& verified = task.stretches->verified;
  if (!is_final(task.status)) {
    if (has_file(verified)) return verified;
    return no_partial_output("it has no verified state yet");
  }
  VCP_TRY_ASSIGN(const auto stored,
                 api.views.store.get(store::Table::meta, server::resumable_key(task.id)));
  if (stored) {
    VCP_TRY_ASSIGN(const auto kept, server::decode_resumable(*stored));
    if (has_file(kept.progress.verified)) return kept.progress.verified;
  }
  return no_partial_output(verified.state ? "its state is no longer kept"
                                          : "it ended before a state was saved and verified");
}

/// Returns the task's input files, whose stored contents it maps into `partial`.
Result<std::vector<wasm::InputFile>> map_task_inputs(const store::ContentStore& store,
                                                     const model::TaskFiles& files,
                                                     PartialOutput& partial) {
  std::vector<std::string_view> contents;
  for (const model::Payload& payload : files.contents) {
    contents.emplace_back(payload.bytes);
    if (!payload.content) continue;
    VCP_TRY_ASSIGN(const auto kept, store.keep(*payload.content));
    VCP_TRY_ASSIGN(auto mapped, MappedFile::open(store.path(*payload.content)));
    contents.back() = partial.inputs.emplace_back(std::move(mapped)).bytes();
  }
  std::vector<wasm::InputFile> inputs;
  for (const model::TaskFile& file : files.list) {
    const std::string_view content = contents[file.content];
    if (file.offset + file.size > content.size()) {
      return fail(Code::corrupt, "the input file " + file.path + " is too short on disk");
    }
    inputs.push_back({.path = file.path, .bytes = content.substr(file.offset, file.size)});
  }
  return inputs;
}

/// Fills in `partial.saved`. Blocks on disk I/O.
Result<> read_partial_output(State& api, PartialOutput& partial, bool with_files) {
  const model::TaskSpec& spec = *partial.task->spec;
  const model::Limits& limits = spec.limits;
  std::vector<wasm::InputFile> inputs;
  if (with_files && spec.files) {
    VCP_TRY_ASSIGN(inputs, map_task_inputs(api.contents.files(), *spec.files, partial));
  }
  wasm::Invocation invocation{.files = inputs,
                              .limits = {.output_bytes = limits.output_bytes},
                              .dev_null = limits.dev_null != 0};
  if (with_files) {
    invocation.output_directory = {.storage = api.spool_directory, .bytes = limits.files_bytes};
  }
  if (limits.scratch_bytes > 0) {
    invocation.scratch = {.storage = api.spool_directory, .bytes = limits.scratch_bytes};
  }
  VCP_TRY_ASSIGN(auto file, open_stored_state(api.contents.files(), partial.content));
  const wasm::StartingState state{.file = std::move(file), .hash = partial.checkpoint.hash};
  VCP_TRY_ASSIGN(partial.saved, wasm::read_saved_output(state, invocation));
  return {};
}

/// Returns the stored contents that read_partial_output() opens.
std::vector<Digest> contents_of_partial(const PartialOutput& partial, bool with_files) {
  std::vector<Digest> digests{partial.content};
  const auto& files = partial.task->spec->files;
  if (!with_files || !files) return digests;
  for (const model::Payload& payload : files->contents) {
    if (payload.content) digests.push_back(*payload.content);
  }
  return digests;
}

}  // namespace

Async<Result<PartialOutput>> open_partial_output(State& api, model::TaskPtr task,
                                                 std::optional<Digest> expected,
                                                 PartialScope scope) {
  // An unfinished task could replace its state during this wait, so its state is pinned first.
  if (is_final(task->status)) {
    VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  }
  VCP_CO_TRY_ASSIGN(const auto verified, find_last_verified(api, *task));
  PartialOutput partial{.task = task,
                        .checkpoint = verified.state->checkpoint,
                        .content = *verified.state->file.content,
                        .checkpoints = verified.checks.verified.count,
                        .is_suspect = api.views.offenders.is_suspect(*task) ||
                                      api.views.offenders.rests_on_caught_node(*task, verified)};
  if (expected && *expected != partial.checkpoint.hash) {
    co_return fail(Code::conflict, "the task has replaced that state");
  }
  const auto pin = api.contents.pin(partial.content);
  if (!pin && pin.error().code == Code::not_found) {
    co_return fail(Code::unavailable, "the task's state has just been replaced, or is missing");
  }
  VCP_CO_TRY(pin);
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));

  const bool with_files = scope == PartialScope::output_and_files && task->spec->keeps_files();
  const std::vector<Digest> needed = contents_of_partial(partial, with_files);
  std::vector<store::ContentStore::Kept> kept;
  for (const Digest& digest : needed) {
    auto local = co_await server::keep_local(api, digest);
    if (!local) co_return std::unexpected(unreadable(local.error()));
    kept.push_back(std::move(*local));
  }
  const auto read = [&]() -> Result<> {
    const Result<> done = read_partial_output(api, partial, with_files);
    if (!done) return std::unexpected(unreadable_state(api, partial, done.error()));
    return {};
  };
  VCP_CO_TRY(co_await api.pools.slow.run(read));
  co_return std::move(partial);
}

Error unreadable_state(State& api, const PartialOutput& partial, Error error) {
  // A bucket or a database may have a sound copy for the next request.
  if (error.code == Code::malformed) api.contents.files().discard_copy(partial.content);
  if (error.code == Code::malformed || error.code == Code::not_found) error.code = Code::corrupt;
  error.message =
      "cannot read the state of task " + partial.task->id.to_string() + ": " + error.message;
  spdlog::error("{}", error.message);
  return error;
}

}  // namespace vcp::rest
