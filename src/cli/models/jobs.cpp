// SPDX-License-Identifier: Apache-2.0
#include "jobs.hpp"

#include <algorithm>
#include <iostream>
#include <string_view>
#include <utility>

#include "api/print.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "inputs.hpp"
#include "item_set.hpp"
#include "sets/items.hpp"
#include "sets/job_repair.hpp"
#include "sets/set_waiting.hpp"
#include "sweep/sweep.hpp"
#include "sweep/sweep_checks.hpp"
#include "tasks/delivery.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/try.hpp"
#include "vectors.hpp"

namespace vcp::cli {

namespace {

/// Returns whether scripts may rely on a task for each item, because the command once had no
/// batches.
bool predates_batches(const ModelJob& job) {
  const std::string& command = job.request.task.argv.front();
  return command == "embed" || command == "classify";
}

/// Returns an option that such a script expects to apply to each item, or "" if none is given.
std::string_view option_per_item(const ModelJob& job) {
  const Submission& task = job.request.task;
  if (job.request.no_wait) return "--no-wait";
  if (task.reuse) return "--reuse";
  if (task.gas) return "--gas";
  if (task.max_time_sec) return "--max-time-sec";
  return task.memory_mb ? "--memory-mb" : "";
}

/// Returns whether an option such as --prefix has a sweep's placeholder, and so differs by file.
bool differs_by_file(const ModelJob& job, const ModelItems& items) {
  if (!predates_batches(job) || items.kind != "file") return false;
  return std::ranges::any_of(templates_of(job.request.task), [](const std::string& text) {
    return std::ranges::any_of(
        find_placeholders(text, {{"file", ""}}).names,
        [](const std::string& name) { return name == "file" || name == "index"; });
  });
}

bool runs_in_batches(const ModelJob& job, const PreparedModel& model, const ModelItems& items) {
  if (!model.can_batch) {
    if (job.per_task > 1U) print_warning("--per-task: this program takes one item at a time");
    return false;
  }
  if (differs_by_file(job, items)) {
    std::cerr << "vcp: with {file} or {index} in an option, each item is a task\n";
    return false;
  }
  const bool classifies_texts =
      job.request.task.argv.front() == "classify" && !model.plan.takes_files;
  const bool is_old_use = predates_batches(job) && !classifies_texts && items.kind == "file";
  // Only a batch can report an item that cannot be read, or that has a warning.
  if (!is_old_use) return true;
  if (items.list.size() == 1) return false;
  if (job.per_task) return *job.per_task > 1;
  const std::string_view option = option_per_item(job);
  if (option.empty()) return true;
  std::cerr << "vcp: with " << option << ", each item is a task; --per-task N is much faster\n";
  return false;
}

/// Checks before the work that the results can be written, and will replace none of its inputs.
Result<> prepare_targets(ModelJob& job, const ModelItems& items) {
  SetTarget& target = job.target;
  if (job.request.no_wait) {
    if (!target.folder.empty() || !target.csv.empty()) {
      print_warning("with --no-wait nothing is written; `vcp sets output` takes --out and --csv");
    }
    return {};
  }
  target.inputs.insert(job.source.path);
  for (const ModelItem& item : items.list) target.inputs.insert(item.path);
  if (!target.folder.empty()) VCP_TRY(make_folder(target.folder));
  VCP_TRY(check_result_file(job.npy, target.inputs));
  return check_target(target, target.inputs);
}

void print_unread_items(const ModelItems& items) {
  for (const ModelItem& item : items.list) {
    if (!item.error.empty()) print_warning(items.kind + " " + item.name + ": " + item.error);
  }
}

Result<> wait_for_items(Session& session, ItemSet& runner, const std::string& set, bool has_batches,
                        bool repairs, const std::string& way_back) {
  if (!has_batches) {
    if (repairs) VCP_TRY(repair_job(session, {set}, way_back));
    VCP_TRY(wait_for_set(session, set, way_back));
    return {};
  }
  VCP_TRY_ASSIGN(const SetInfo ended, runner.wait_for_batches(set, way_back));
  if (repairs) VCP_TRY(repair_job(session, {set}, way_back));
  return ended.cancelled == 0 ? Result<>() : warn_of_missing_outputs(session, set);
}

}  // namespace

Result<Exit> run_model_job(Session& session, ModelJob& job) {
  Submission& task = job.request.task;
  const std::string command = task.argv.front();
  // Only drawn text is random. With a fixed seed, equal tasks use equal gas.
  if (command != "generate") task.seed = task.seed.value_or(0);
  VCP_TRY_ASSIGN(ModelItems items, read_items(job.source, command == "run"));
  items.query = job.query;
  // For `classify`, a table's cells can be texts or paths, and only a plan tells which.
  job.request.may_skip_plan = command == "embed" || (command == "classify" && items.kind == "file");
  VCP_TRY_ASSIGN(const bool can_plan, find_inference_program(session, task));
  // Otherwise the prompts of a batch would all draw the same numbers.
  if (can_plan && command == "generate" && !task.seed) task.argv.emplace_back("--own-seeds");
  if (!can_plan) std::erase(task.argv, "--prefix=");  // Older programs have no default to replace.
  VCP_TRY_ASSIGN(const PreparedModel model, prepare_model(session, job.request, can_plan));
  for (const std::string& warning : model.plan.warnings) print_warning(warning);
  if (model.plan.takes_files && command != "run") VCP_TRY(treat_as_paths(items, job.source.path));
  job.target.inputs.insert(model.sources.begin(), model.sources.end());
  VCP_TRY(prepare_targets(job, items));

  ItemSet runner(session, model, items);
  const bool has_batches = runs_in_batches(job, model, items);
  VCP_TRY_ASSIGN(const std::string set, has_batches
                                            ? runner.submit_batches(job.per_task)
                                            : runner.submit_singly(differs_by_file(job, items)));
  print_unread_items(items);
  if (job.request.no_wait) return print(set + "\n");
  const std::string way_back = "`vcp sets output " + set +
                               (job.npy.empty() ? "" : " --npy " + job.npy) +
                               (job.target.repair ? " --repair" : "") + "` writes the outputs";
  VCP_TRY(wait_for_items(session, runner, set, has_batches, job.target.repair, way_back));
  const Result<std::uint64_t> completed = collect_with_vectors(session, set, job.target, job.npy);
  if (!completed) return fail(completed.error().code, completed.error().message + "; " + way_back);
  if (*completed == items.list.size()) return Exit::success;
  if (has_batches) std::cerr << "vcp: the results are those of set " << set << '\n';
  return Exit::failure;
}

Result<Exit> run_model_task(Session& session, ModelJob& job, std::string prompt, bool as_json) {
  job.request.may_skip_plan = true;
  VCP_TRY_ASSIGN(const bool can_plan, find_inference_program(session, job.request.task));
  VCP_TRY_ASSIGN(const PreparedModel model, prepare_model(session, job.request, can_plan));
  // Otherwise the task's log is shown, which has the same warnings.
  if (job.request.no_wait || as_json) {
    for (const std::string& warning : model.plan.warnings) print_warning(warning);
  }
  VCP_TRY_ASSIGN(const Input input, prompt.size() > kMaxInlineInputBytes
                                        ? upload_input(session, prompt)
                                        : Input{.bytes = std::move(prompt)});
  const std::string body =
      submission_body(model.task, model.task.module, input, sent_blobs(model.blobs));
  const auto response = session.post("/tasks", body, "application/json");
  if (!response || job.request.no_wait) return print_member(response, "task_id", as_json);
  return deliver(session, *response, as_json, "");
}

}  // namespace vcp::cli
