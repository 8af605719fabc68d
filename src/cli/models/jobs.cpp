// SPDX-License-Identifier: Apache-2.0
#include "jobs.hpp"

#include <iostream>
#include <string_view>
#include <utility>

#include "files/files.hpp"
#include "files/output_file.hpp"
#include "inputs.hpp"
#include "item_set.hpp"
#include "output/print.hpp"
#include "output/warning.hpp"
#include "sets/items.hpp"
#include "submit/delivery.hpp"
#include "submit/task_files.hpp"
#include "sweep/set_waiting.hpp"
#include "sweep/sweep_checks.hpp"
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
  if (job.no_wait) return "--no-wait";
  if (task.reuse) return "--reuse";
  if (task.gas) return "--gas";
  if (task.max_time_sec) return "--max-time-sec";
  return task.memory_mb ? "--memory-mb" : "";
}

bool runs_in_batches(const ModelJob& job, const PreparedModel& model, const ModelItems& items) {
  if (!model.can_batch) {
    if (job.per_task > 1U) print_warning("--per-task: this program takes one item at a time");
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
  if (job.no_wait) {
    if (!target.folder.empty() || !target.csv.empty()) {
      print_warning("with --no-wait nothing is written; `vcp sets output` takes --out and --csv");
    }
    return {};
  }
  target.inputs.insert(job.inputs);
  for (const ModelItem& item : items.list) target.inputs.insert(item.path);
  if (!target.folder.empty()) VCP_TRY(make_folder(target.folder));
  VCP_TRY(check_result_file(job.npy, target.inputs));
  return check_target(target, target.inputs);
}

/// Writes the results, and returns how many items have none.
Result<std::uint64_t> write_model_results(Session& session, const std::string& set,
                                          const ModelJob& job, std::size_t count) {
  if (job.npy.empty()) return collect(session, set, job.target);
  VectorArray array(count);
  const VisitItem add = [&array](const SetItem& item) {
    return is_completed(item.task) ? array.add(item.task.set_index, item.output) : Result<>();
  };
  const bool is_only = job.target.folder.empty() && job.target.csv.empty();
  Result<std::uint64_t> missing =
      is_only ? for_each_item(session, set, "", add) : collect(session, set, job.target, add);
  if (missing) VCP_TRY(array.save(job.npy));
  return missing;
}

void print_unread_items(const ModelItems& items) {
  for (const ModelItem& item : items.list) {
    if (!item.error.empty()) print_warning(items.kind + " " + item.name + ": " + item.error);
  }
}

/// Waits for the set, and returns false if something is already known to be missing.
Result<bool> wait_for_items(Session& session, ItemSet& runner, const std::string& set,
                            bool has_batches) {
  if (!has_batches) {
    VCP_TRY_ASSIGN(const Exit exit, wait_for_set(session, set));
    return exit == Exit::success;
  }
  VCP_TRY_ASSIGN(const SetInfo ended, runner.wait_for_batches(set));
  if (ended.cancelled == 0) return true;
  VCP_TRY(warn_of_missing_outputs(session, set));
  return false;
}

}  // namespace

Result<Exit> run_model_job(Session& session, ModelJob& job) {
  Submission& task = job.request.task;
  const std::string command = task.argv.front();
  // Only drawn text is random. With a fixed seed, equal tasks use equal gas.
  if (command != "generate") task.seed = task.seed.value_or(0);
  VCP_TRY_ASSIGN(ModelItems items, read_items(job.inputs, job.column, command == "run"));
  items.query = job.query;
  // A table's cells can be texts or paths, and only a plan tells which.
  job.request.may_skip_plan = job.no_wait && predates_batches(job) && items.kind == "file";
  VCP_TRY_ASSIGN(const bool can_plan, find_inference_program(session, task));
  VCP_TRY_ASSIGN(const PreparedModel model, prepare_model(session, job.request, can_plan));
  for (const std::string& warning : model.plan.warnings) print_warning(warning);
  if (model.plan.takes_files && command != "run") treat_as_paths(items, job.inputs);
  job.target.inputs.insert(model.sources.begin(), model.sources.end());
  VCP_TRY(prepare_targets(job, items));

  ItemSet runner(session, model, items);
  const bool has_batches = runs_in_batches(job, model, items);
  VCP_TRY_ASSIGN(const std::string set,
                 has_batches ? runner.submit_batches(job.per_task) : runner.submit_singly());
  print_unread_items(items);
  if (job.no_wait) return print(set + "\n");
  VCP_TRY_ASSIGN(const bool may_be_whole, wait_for_items(session, runner, set, has_batches));
  const Result<std::uint64_t> missing = write_model_results(session, set, job, items.list.size());
  if (!missing) {
    return fail(missing.error().code,
                missing.error().message + "; `vcp sets output " + set + "` writes the outputs");
  }
  if (may_be_whole && *missing == 0) return Exit::success;
  if (has_batches) std::cerr << "vcp: the results are those of set " << set << '\n';
  return Exit::failure;
}

Result<Exit> run_model_task(Session& session, ModelJob& job, std::string prompt, bool as_json) {
  job.request.may_skip_plan = job.no_wait;
  VCP_TRY_ASSIGN(const bool can_plan, find_inference_program(session, job.request.task));
  VCP_TRY_ASSIGN(const PreparedModel model, prepare_model(session, job.request, can_plan));
  // Otherwise the task's log is shown, which has the same warnings.
  if (job.no_wait || as_json) {
    for (const std::string& warning : model.plan.warnings) print_warning(warning);
  }
  VCP_TRY_ASSIGN(const Input input, prompt.size() > kMaxInlineInputBytes
                                        ? upload_input(session, prompt)
                                        : Input{.bytes = std::move(prompt)});
  const std::string body =
      submission_body(model.task, model.task.module, input, sent_blobs(model.blobs));
  const auto response = session.post("/tasks", body, "application/json");
  if (!response || job.no_wait) return print_member(response, "task_id", as_json);
  return deliver(session, *response, as_json, "");
}

}  // namespace vcp::cli
