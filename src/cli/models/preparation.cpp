// SPDX-License-Identifier: Apache-2.0
#include "preparation.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "api/modules.hpp"
#include "api/server_limits.hpp"
#include "base/output/warning.hpp"
#include "models/finding/layout.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::uint32_t kUncheckedPerTask = 32;

/// Like fetch_weights(), but downloads nothing if the coordinator would refuse one of the files.
Result<bool> fetch_sendable_weights(ModelFiles& model, const std::vector<std::string>& paths,
                                    const PreparedModel& prepared) {
  for (const std::string& path : paths) {
    if (model.has_on_disk(path)) continue;
    VCP_TRY(check_blob_size(prepared, path + " of '" + model.name + "'",
                            model.weights.at(path).value_or(0)));
  }
  return fetch_weights(model, paths);
}

/// Uploads a file of the model unless the server has it. One hash serves both that and the check.
Result<> send_model_file(Session& session, const std::string& path,
                         const std::filesystem::path& source, PreparedModel& prepared) {
  VCP_TRY_ASSIGN(const auto file, MappedFile::open(source));
  const Digest digest = sha256(file.bytes());
  VCP_TRY(check_download(source, digest));
  prepared.sources.insert(source.string());
  std::string& blob = prepared.blobs["model/" + path];
  if (file.bytes().empty()) return {};
  const Result<std::string> sent = upload_blob(session, file.bytes(), digest);
  if (!sent) VCP_TRY(check_blob_size(prepared, source.string(), file.bytes().size()));
  VCP_TRY_ASSIGN(blob, sent);
  return {};
}

/// Returns the program's arguments, in which the options for any command come first.
std::vector<std::string> inference_arguments(const ModelRequest& request, const ModelFiles& model) {
  std::vector<std::string> argv;
  const std::string& weights = request.weights.empty() ? model.graph : request.weights;
  if (!weights.empty()) argv.push_back("--weights=" + weights);
  for (const std::string& name : request.ignored_settings) {
    argv.push_back("--ignore-setting=" + name);
  }
  argv.insert(argv.end(), request.task.argv.begin(), request.task.argv.end());
  return argv;
}

Result<ModelPlan> assumed_plan(const ModelRequest& request, const ModelFiles& model) {
  const std::string& command = request.task.argv.front();
  VCP_TRY_ASSIGN(const std::uint32_t memory_mb, unplanned_memory_mb(model));
  return ModelPlan{.memory_mb = memory_mb, .takes_files = may_take_files(command)};
}

Result<ModelPlan> plan_and_fetch(Session& session, const ModelRequest& request, ModelFiles& model,
                                 const PreparedModel& prepared) {
  const std::string& usual = model_layout().unplanned_weights;
  const bool may_skip =
      request.may_skip_plan && request.weights.empty() && model.weights.contains(usual);
  // A node's first task takes minutes, because it compiles the program.
  constexpr PlanPatience kBrief{.start_seconds = 3, .end_seconds = 18};
  constexpr PlanPatience kLong{.start_seconds = 30, .end_seconds = 300};
  PlanPatience patience;
  if (request.no_wait) patience = may_skip ? kBrief : kLong;
  // Weights that have just arrived are checked too, by their outlines. They can name further files.
  constexpr int kMaxPlans = 4;
  for (int number = 0; number < kMaxPlans; ++number) {
    VCP_TRY_ASSIGN(auto plan, plan_model(session, prepared.task, model, prepared.blobs, patience));
    if (!plan && !may_skip) {
      return fail(Code::unavailable,
                  "no node checked the model in time, so nothing is submitted; "
                  "leave out --no-wait to wait for one");
    }
    if (!plan) {
      print_warning("no node checked the model in time, so it is submitted unchecked");
      VCP_TRY(fetch_sendable_weights(model, {usual}, prepared));
      VCP_TRY_ASSIGN(ModelPlan assumed, assumed_plan(request, model));
      assumed.weights = {usual};
      assumed.per_task = kUncheckedPerTask;
      return assumed;
    }
    VCP_TRY_ASSIGN(const bool has_news, fetch_sendable_weights(model, plan->weights, prepared));
    if (!has_news) return std::move(*plan);
  }
  return fail(Code::malformed, "the program asks for other weights each time");
}

}  // namespace

Result<> check_blob_size(const PreparedModel& model, const std::string& name, std::uint64_t size) {
  if (size <= model.max_blob_bytes) return {};
  return fail(Code::too_large, name + " is larger than the coordinator's max_blob_mb, " +
                                   std::to_string(model.max_blob_bytes >> 20) + " MiB");
}

Result<bool> find_inference_program(Session& session, Submission& task) {
  VCP_TRY(check_length(task));
  const auto program = find_module(session, task.module);
  if (!program && program.error().code == Code::not_found) {
    return fail(Code::not_found, program.error().message + publishing_advice("infer"));
  }
  VCP_TRY(program);
  task.module = program->module_id;
  return std::ranges::count(program->exports, model_layout().planning_export) > 0;
}

Result<PreparedModel> prepare_model(Session& session, const ModelRequest& request, bool can_plan) {
  const ModelLayout& layout = model_layout();
  VCP_TRY_ASSIGN(ModelFiles model,
                 can_plan ? find_model(request.model, layout.small_files, layout.weights)
                          : find_unplanned_model(request.model));
  // Raw tensors need no settings, and a config.json beside a lone graph may be anything.
  if (!model.graph.empty() && request.task.argv.front() == "run") model.small.clear();
  PreparedModel prepared{.task = request.task,
                         .can_batch = can_plan,
                         .has_given_memory = request.task.memory_mb.has_value(),
                         .max_blob_bytes = ServerLimits(session).blob_bytes().value_or(UINT64_MAX)};
  prepared.task.argv = inference_arguments(request, model);
  for (const auto& [path, size] : model.small) {
    VCP_TRY(send_model_file(session, path, model.folder / path, prepared));
  }
  if (!request.labels.empty()) {
    VCP_TRY(send_model_file(session, "labels.txt", request.labels, prepared));
  }
  VCP_TRY_ASSIGN(prepared.plan, can_plan ? plan_and_fetch(session, request, model, prepared)
                                         : assumed_plan(request, model));
  for (const std::string& path : prepared.plan.weights) {
    if (prepared.blobs.contains("model/" + path)) continue;
    VCP_TRY(send_model_file(session, path, model.folder / path, prepared));
  }
  prepared.task.memory_mb = request.task.memory_mb.value_or(prepared.plan.memory_mb);
  return prepared;
}

}  // namespace vcp::cli
