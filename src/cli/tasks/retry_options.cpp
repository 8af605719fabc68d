// SPDX-License-Identifier: Apache-2.0
#include "retry_options.hpp"

#include <iostream>
#include <nlohmann/json.hpp>

#include "base/json/text.hpp"
#include "base/options.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

Result<> check_support_for_options(Session& session) {
  VCP_TRY_ASSIGN(const auto version, string_member(session.get("/health"), "version"));
  for (const char* const release : {"0.1.", "0.2.", "0.3.", "0.4."}) {
    if (!version.starts_with(release)) continue;
    return fail(Code::conflict,
                "--resume and new limits need a coordinator of release 0.5.0 or "
                "later, so nothing was retried");
  }
  return {};
}

/// Returns words such as "1 task starts" or "2 tasks start".
std::string tasks_with_verb(std::uint64_t count, const std::string& verb) {
  return count == 1 ? "1 task " + verb + 's' : std::to_string(count) + " tasks " + verb;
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

Result<std::string> retry_body(Session& session, const RetryOptions& options) {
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
  if (body.is_null()) return "";
  VCP_TRY(check_support_for_options(session));
  return body.dump();
}

Result<> print_retry_report(const std::string& response, bool has_options) {
  VCP_TRY_ASSIGN(const auto retried, parse_response<RetryResponse>(response));
  if (!retried.retry) {
    if (!has_options) return {};
    return fail(Code::conflict, "the coordinator ignored the options, and made a plain retry");
  }
  if (retried.retry->resumed > 0) {
    std::cerr << "vcp: " << tasks_with_verb(retried.retry->resumed, "resume")
              << " from the last verified state\n";
  }
  if (const std::uint64_t count = retried.retry->with_old_files; count > 0) {
    print_warning(tasks_with_verb(count, "keep") +
                  " the old files of a task that did not complete, even if that task has been "
                  "retried; to read new files, submit the run anew");
  }
  for (const Restarts& each : retried.retry->started_over) {
    print_warning(tasks_with_verb(each.tasks, "start") + " over, because " +
                  terminal::strip_controls(each.detail));
  }
  return {};
}

}  // namespace vcp::cli
