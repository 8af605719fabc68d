// SPDX-License-Identifier: Apache-2.0
#include "delivery.hpp"

#include <unistd.h>

#include <iostream>
#include <string_view>

#include "advice.hpp"
#include "api/print.hpp"
#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "run_segments.hpp"
#include "task_log.hpp"
#include "tasks/results/result_files.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"
#include "waiting.hpp"

namespace vcp::cli {

namespace {

Result<Exit> write_output(Session& session, const TaskInfo& task) {
  if (!task.result->output) return save(session, "/tasks/" + task.task_id + "/output", {});
  VCP_TRY_ASSIGN(const std::string bytes, output_of(task));
  return print(bytes);
}

Result<> write_results(Session& session, const TaskInfo& task, ResultFolder& folder) {
  const bool completed = is_completed(task);
  if (!keeps_files(task)) {
    if (completed) {
      print_warning("--out: the task has no files: they are kept only with --out-mb; " +
                    std::string(kWorkingFolderAdvice));
    }
    return folder.finish(EarlierResults::keep);
  }
  VCP_TRY(fetch_files(session, task, folder));
  if (may_have_lost_files(session, task)) warn_of_no_kept_files();
  if (discarded_result_warning(last_log_line(task))) {
    std::cerr << "vcp: " << kWorkingFolderAdvice << '\n';
  }
  return folder.finish(completed ? EarlierResults::remove : EarlierResults::keep);
}

}  // namespace

Result<Exit> deliver(Session& session, std::string submitted, bool as_json,
                     const std::string& folder, const std::set<std::string>& inputs) {
  PrintedLog log(STDERR_FILENO);
  VCP_TRY_ASSIGN(const auto ended,
                 wait_for_end(session, std::move(submitted), as_json ? nullptr : &log));
  const TaskInfo& task = ended.info;
  const std::string& reason = task.failure.reason;
  if (as_json) {
    VCP_TRY(print(ended.text + "\n"));
  } else if (task.result) {
    std::cerr << log.next(shown_log(task), task.result->log_cut.offset) << std::flush;
    if (is_completed(task) || reason == "exit_code") {
      if (const auto written = write_output(session, task); !written) {
        return fail(written.error().code, written.error().message + "; `vcp tasks output " +
                                              task.task_id + "` writes it again");
      }
    }
  }
  if (!folder.empty()) {
    ResultFolder results(folder, inputs);
    if (const Result<> written = write_results(session, task, results); !written) {
      return fail(written.error().code, written.error().message + "; `vcp tasks files " +
                                            task.task_id + " -o FOLDER` fetches the files again");
    }
  }
  if (task.result && task.result->memory_refused) print_warning(kMemoryRefused);
  if (is_completed(task)) return Exit::success;
  std::cerr << "vcp: task " << task.task_id << ' ' << outcome_of(task)
            << advice_for(task.failure, task.result ? shown_log(task) : "",
                          task.checkpoints.has_value());
  if (task_wants_next(task)) {
    std::cerr << ", which asks for another segment; to allow more, use --segments";
  }
  std::cerr << '\n';
  if (!task.retried_as.empty()) {
    std::cerr << "vcp: it has been retried; `vcp tasks wait "
              << terminal::strip_controls(task.retried_as) << "` follows the new task\n";
  }
  if (const auto retries =
          advice_on_retry(session, {task.task_id, false}, task.checkpoints.has_value())) {
    std::cerr << advice_on_partial_output(task) << *retries;
  } else if (task.checkpoints && task.checkpoints->resumable) {
    std::cerr << "vcp: the task has a kept state; `vcp help tasks retry` says how to use it\n";
  }
  return Exit::failure;
}

}  // namespace vcp::cli
