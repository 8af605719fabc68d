// SPDX-License-Identifier: Apache-2.0
#include "retry_options.hpp"

#include <iostream>
#include <nlohmann/json.hpp>
#include <set>

#include "api/release.hpp"
#include "base/json/text.hpp"
#include "base/options.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

/// The coordinator's limit.
constexpr std::size_t kMaxChosenIndexes = 100'000;

/// Adds the indexes of a list such as "3,5-9", or throws as CLI11 expects.
void read_indexes(const std::string& list, std::set<std::uint32_t>& indexes) {
  for (std::string_view rest = list;; rest.remove_prefix(1)) {
    const auto first = take_number<std::uint32_t>(rest);
    auto last = first;
    if (rest.starts_with('-')) {
      rest.remove_prefix(1);
      last = take_number<std::uint32_t>(rest);
    }
    if (!first || !last || *last < *first || (!rest.empty() && !rest.starts_with(','))) {
      throw CLI::ValidationError("--index", "'" + plain_text(list) + "' is not a list like 3,5-9");
    }
    for (std::uint64_t index = *first; index <= *last; ++index) {
      indexes.insert(static_cast<std::uint32_t>(index));
      if (indexes.size() <= kMaxChosenIndexes) continue;
      throw CLI::ValidationError("--index",
                                 "at most " + counted(kMaxChosenIndexes, "task") + " can be named");
    }
    if (rest.empty()) return;
  }
}

}  // namespace

void declare(CLI::App& app, RetryOptions& options) {
  Submission& task = options.changes;
  app.add_flag("--resume", options.resume,
               "continue from the last verified checkpoint, instead of starting over");
  add_seconds(app, "--max-time-sec", task.max_time_sec,
              "new time limit for the whole run, in seconds or like 12h");
  add_gas(app, "--gas", task.gas, "new instruction limit for the whole run, such as 1e12");
  add_count(app, "--output-bytes", task.output_bytes, "new limit on the output, in bytes");
  add_count(app, "--out-mb", task.out_mb, "new limit on the files under /out, in MiB")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{16} << 10));
  add_count(app, "--memory-mb", task.memory_mb,
            "new memory limit in MiB; like the next two options, it means starting over");
  declare_scratch(app, task.scratch_mb, task.dev_null);
  app.add_flag("--checkpoints", task.checkpoints, "add checkpoints to a task that had none");
  add_gas(app, "--checkpoint-gas", task.checkpoint_gas,
          "from now on, save the state whenever this much gas has been used");
}

void declare_indexes(CLI::App& app, std::vector<std::uint32_t>& chosen) {
  const auto read_lists = [&chosen](const std::vector<std::string>& lists) {
    std::set<std::uint32_t> indexes;
    for (const std::string& list : lists) read_indexes(list, indexes);
    // An empty choice must not be taken for all tasks.
    if (indexes.empty()) throw CLI::ValidationError("--index", "the list is empty");
    chosen.assign(indexes.begin(), indexes.end());
  };
  app.add_option_function<std::vector<std::string>>(
         "--index", read_lists, "only the tasks with these indexes, such as 3,5-9")
      ->type_name("LIST")
      ->allow_extra_args(false);
}

void declare_choice(CLI::App& app, RetryOptions& options) {
  declare_indexes(app, options.indexes);
  add_repeated(app, "--cause", options.causes,
               "only the tasks that ended for this reason, such as timeout; can be repeated")
      ->type_name("CAUSE")
      ->check([](const std::string& cause) {
        return cause.empty() || cause == "{}" ? "the cause is empty" : check_utf8(cause);
      });
}

Result<RetryBody> retry_body(Session& session, const RetryOptions& options, bool is_repair) {
  const Submission& task = options.changes;
  Json body;
  if (options.resume) body["resume"] = true;
  if (task.max_time_sec) body["requirements"]["max_execution_time_sec"] = *task.max_time_sec;
  if (task.gas) body["limits"]["gas"] = *task.gas;
  if (task.output_bytes) body["limits"]["output_bytes"] = *task.output_bytes;
  if (task.out_mb) body["limits"]["files_bytes"] = *task.out_mb << 20;
  if (task.memory_mb) body["limits"]["memory_mb"] = *task.memory_mb;
  if (task.scratch_mb) body["limits"]["scratch_bytes"] = *task.scratch_mb << 20;
  if (task.dev_null) body["limits"]["dev_null"] = 1;
  if (task.checkpoints) body["checkpoints"] = true;
  if (task.checkpoint_gas) body["checkpoint_gas"] = *task.checkpoint_gas;
  const bool has_changes = !body.is_null();
  if (!options.indexes.empty()) body["indexes"] = options.indexes;
  if (!options.causes.empty()) body["causes"] = options.causes;
  if (is_repair) body["suspect"] = true;
  if (body.is_null()) return RetryBody();
  if (is_repair || options.chooses()) {
    const char* const subject =
        is_repair ? "--suspect with an id needs" : "--index and --cause need";
    VCP_TRY(require_release(session, kReleaseWithRepairs, subject, "retried"));
  } else {
    VCP_TRY(
        require_release(session, kReleaseWithResume, "--resume and new limits need", "retried"));
  }
  return RetryBody{.text = body.dump(), .has_changes = has_changes};
}

Result<> print_retry_report(const std::string& response, bool has_options) {
  VCP_TRY_ASSIGN(const auto retried, parse_response<RetryResponse>(response));
  if (!retried.retry) {
    if (!has_options) return {};
    return fail(Code::conflict, "the coordinator ignored the options, and made a plain retry");
  }
  if (retried.retry->resumed > 0) {
    std::cerr << "vcp: " << counted(retried.retry->resumed, "task resumes", "tasks resume")
              << " from the last verified state\n";
  }
  if (const std::uint64_t count = retried.retry->with_old_files; count > 0) {
    print_warning(counted(count, "task keeps", "tasks keep") +
                  " the old files of a task that did not complete, even if that task has been "
                  "retried; to read new files, submit the run anew");
  }
  for (const Restarts& each : retried.retry->started_over) {
    print_warning(counted(each.tasks, "task starts", "tasks start") + " over, because " +
                  terminal::strip_controls(each.detail) +
                  (each.reason == "not_requested"
                       ? "; to use the saved work, cancel this retry and repeat it with --resume"
                       : ""));
  }
  if (const std::uint64_t count = retried.retry->further_states; count > 0) {
    print_warning(counted(count, "task passes", "tasks pass") +
                  " over a further state of another attempt, such as that of task " +
                  retried.retry->further_task_id);
  }
  return {};
}

}  // namespace vcp::cli
