// SPDX-License-Identifier: Apache-2.0
#include "plan.hpp"

#include <algorithm>
#include <utility>

#include "api/responses.hpp"
#include "base/json/exact.hpp"
#include "models/finding/layout.hpp"
#include "models/finding/outline.hpp"
#include "tasks/task_files.hpp"
#include "tasks/task_log.hpp"
#include "tasks/waiting.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxPlanBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxPlanWarnings = 100;

/// Returns the user's choice of nodes and verification, without limits, names and tags.
Submission planning_task(const Submission& task) {
  Submission plan{.module = task.module,
                  .argv = task.argv,
                  .verify = task.verify,
                  .output_bytes = kMaxPlanBytes,
                  .default_time_sec = task.default_time_sec,
                  .regions = task.regions,
                  .labels = task.labels,
                  .priority = task.priority,
                  .seed = 0,
                  .reuse = task.reuse};
  plan.argv.insert(plan.argv.begin(), "--plan");
  return plan;
}

std::string listing_of(const ModelFiles& model) {
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("name", model.name).key("files").begin_object();
  for (const auto& [path, size] : model.small) writer.member(path, size);
  for (const auto& [path, size] : model.weights) writer.member(path, size);
  writer.end_object().end_object();
  return text;
}

Result<std::string> submit_plan(Session& session, const Submission& task, const ModelFiles& model,
                                TaskBlobs blobs) {
  const ModelLayout& layout = model_layout();
  std::uint64_t small_bytes = 0;
  for (const auto& [path, size] : model.small) small_bytes += size.value_or(0);
  std::size_t largest_outline = 0;
  for (const auto& [path, size] : model.weights) {
    if (!model.has_on_disk(path)) continue;
    VCP_TRY_ASSIGN(const auto file, MappedFile::open(model.folder / path));
    const auto outline = outline_of(path, file.bytes(), layout.max_outline_bytes);
    if (!outline) continue;
    largest_outline = std::max(largest_outline, outline->size());
    std::string& blob = blobs["outline/" + path];
    if (outline->empty()) continue;
    VCP_TRY_ASSIGN(blob, upload_blob(session, *outline, sha256(*outline)));
  }
  Submission plan = planning_task(task);
  const std::uint64_t parsed_bytes =
      (small_bytes + largest_outline) * layout.planning_memory_factor;
  plan.memory_mb = static_cast<std::uint32_t>(
      std::clamp(parsed_bytes >> 20, layout.working_memory_mb, layout.max_memory_mb));
  const std::string body =
      submission_body(plan, plan.module, {.bytes = listing_of(model)}, sent_blobs(blobs));
  return session.post("/tasks", body, "application/json");
}

/// Returns whether a task ends in time, and cancels it otherwise.
Result<bool> ends_in_time(Session& session, const std::string& submitted, PlanPatience patience) {
  constexpr int kStepSeconds = 3;
  VCP_TRY_ASSIGN(const std::string id, string_member(submitted, "task_id"));
  const std::string target = "/tasks/" + id + "?wait=" + std::to_string(kStepSeconds);
  TaskInfo task;
  for (int waited = kStepSeconds;; waited += kStepSeconds) {
    VCP_TRY_ASSIGN(task, fetch<TaskInfo>(session, target));
    const int limit = task.status == "pending" ? patience.start_seconds : patience.end_seconds;
    if (has_ended(task) || waited >= limit) break;
  }
  // The task may end just now. Either way, its answer is no longer needed.
  if (!has_ended(task)) (void)session.post("/tasks/" + id + "/cancel", {}, {});
  return has_ended(task);
}

/// Returns the program's command, which follows the options for any command.
std::string command_of(const Submission& task) {
  return *std::ranges::find_if(task.argv,
                               [](const std::string& word) { return !word.starts_with('-'); });
}

std::vector<std::string> strings_at(const json::Value& object, std::string_view name) {
  std::vector<std::string> strings;
  if (const auto list = object.find(name)) {
    for (const json::Item& each : *list) strings.push_back(each.value.as_string().value_or(""));
  }
  return strings;
}

/// Returns whether items are files. The plan decides only where it must, because texts that are
/// taken for paths would hand local files to a node.
Result<bool> takes_files(const json::Value& plan, const std::string& command,
                         const ModelFiles& model) {
  if (command != "classify") return may_take_files(command);
  if (text_at(plan, "items") != "files") return false;
  const bool has_tokenizer =
      model.small.contains("tokenizer.json") || model.small.contains("tokenizer_config.json");
  if (!has_tokenizer || model.small.contains("preprocessor_config.json")) return true;
  return fail(Code::malformed, "it asks for files, but the model takes texts");
}

/// Reads a plan, which comes from a node that may lie. It can choose only among the model's
/// weights.
Result<ModelPlan> read_plan(const std::string& output, const std::string& command,
                            const ModelFiles& model) {
  const ModelLayout& layout = model_layout();
  json::Document document;
  const auto root = document.parse(output);
  if (!root) return fail(Code::malformed, root.error().message);
  const std::uint64_t memory_mb = integer_at(*root, "memory_mb");
  if (memory_mb == 0 || memory_mb > layout.max_memory_mb) {
    return fail(Code::malformed, "no task can have its memory_mb");
  }
  const std::uint64_t per_task =
      std::clamp<std::uint64_t>(integer_at(*root, "per_task"), 1, layout.max_batch_items);
  VCP_TRY_ASSIGN(const bool has_files, takes_files(*root, command, model));
  ModelPlan plan{.weights = strings_at(*root, "weights"),
                 .memory_mb = static_cast<std::uint32_t>(memory_mb),
                 .takes_files = has_files,
                 .per_task = static_cast<std::uint32_t>(per_task),
                 .warnings = strings_at(*root, "warnings")};
  plan.warnings.resize(std::min(plan.warnings.size(), kMaxPlanWarnings));
  std::erase_if(plan.weights, [&](const std::string& path) { return model.small.contains(path); });
  for (const std::string& path : plan.weights) {
    if (model.weights.contains(path)) continue;
    return fail(Code::malformed,
                "it asks for '" + plain_text(path) + "', which is not among the model's weights");
  }
  return plan;
}

}  // namespace

bool may_take_files(const std::string& command) {
  return command == "classify" || command == "run" || command == "transcribe";
}

std::vector<SentFile> sent_blobs(const TaskBlobs& blobs) {
  std::vector<SentFile> files;
  for (const auto& [path, blob] : blobs) files.push_back({.path = path, .blob_id = blob});
  return files;
}

Result<std::optional<ModelPlan>> plan_model(Session& session, const Submission& task,
                                            const ModelFiles& model, const TaskBlobs& small,
                                            PlanPatience patience) {
  VCP_TRY_ASSIGN(std::string submitted, submit_plan(session, task, model, small));
  if (patience.end_seconds > 0) {
    VCP_TRY_ASSIGN(const bool has_answer, ends_in_time(session, submitted, patience));
    if (!has_answer) return std::nullopt;
  }
  VCP_TRY_ASSIGN(const ReceivedTask ended, wait_for_end(session, std::move(submitted)));
  const std::string whose = "task " + ended.info.task_id + ", which checks the model, ";
  if (!is_completed(ended.info)) {
    const std::string log = terminal::escape_controls(trim<is_white_space>(shown_log(ended.info)));
    if (ended.info.failure.reason == "exit_code" && !log.empty()) return fail(Code::invalid, log);
    return fail(Code::invalid, whose + terminal::strip_controls(outcome_of(ended.info)) +
                                   (log.empty() ? "" : "\n" + log));
  }
  VCP_TRY_ASSIGN(const std::string output, output_of(ended.info));
  Result<ModelPlan> plan = read_plan(output, command_of(task), model);
  if (!plan) return fail(Code::malformed, whose + "gave an invalid plan: " + plan.error().message);
  return std::move(*plan);
}

}  // namespace vcp::cli
