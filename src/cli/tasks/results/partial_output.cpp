// SPDX-License-Identifier: Apache-2.0
#include "partial_output.hpp"

#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "tasks/doubt.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Only a task whose stretches are about as short as a request needs more than two.
constexpr int kMaxPartialAttempts = 50;

bool has_whole_output(const TaskInfo& task) {
  return is_completed(task) || (task.result && task.failure.reason == "exit_code");
}

bool has_readable_state(const TaskInfo& task) {
  if (!task.checkpoints) return false;
  return has_ended(task) ? task.checkpoints->resumable.has_value() : task.checkpoints->count > 0;
}

void label_as_incomplete(const TaskInfo& task, const PartialOutput& partial) {
  print_warning("incomplete: the task is " + task.status + ", and had written " +
                counted(partial.output_size, "byte") + " of output and " +
                counted(partial.files.size(), "file") + " by checkpoint " +
                std::to_string(partial.checkpoints) + "; no receipt covers them");
  if (partial.suspect) print_warning("the state is suspect: it rests on a node that was caught");
}

}  // namespace

Result<Exit> deliver_partial(Session& session, const std::string& id,
                             const std::function<Result<Exit>(const PartialOutput&)>& partial,
                             const std::function<Result<Exit>()>& whole) {
  const std::string path = "/tasks/" + client::percent_encode(id);
  for (int attempt = 0; attempt < kMaxPartialAttempts; ++attempt) {
    VCP_TRY_ASSIGN(const auto task, fetch<TaskInfo>(session, path));
    if (has_whole_output(task)) return whole();
    const auto state = fetch<PartialOutput>(session, path + "/partial");
    if (!state) {
      // The task may just have ended, or have been deleted.
      VCP_TRY_ASSIGN(const auto later, fetch<TaskInfo>(session, path));
      if (has_whole_output(later)) return whole();
      if (state.error().code != Code::not_found) return std::unexpected(state.error());
      return fail(Code::invalid, "--partial needs a coordinator of release 0.6.0 or later");
    }
    const BrokenPipeHold until_labelled;
    Result<Exit> delivered = partial(*state);
    if (delivered || delivered.error().code == Code::io) {
      label_as_incomplete(task, *state);
      warn_if_doubtful(session, task);
    }
    if (delivered || delivered.error().code != Code::conflict) return delivered;
  }
  return fail(Code::conflict,
              "the task keeps replacing its state before it can be read, because its "
              "--checkpoint-gas is small; try again, or after it has ended");
}

std::string partial_target(const std::string& id, const PartialOutput& partial,
                           std::string_view resource) {
  return "/tasks/" + client::percent_encode(id) + "/partial/" + std::string(resource) +
         "?state=" + client::percent_encode(partial.state);
}

Result<Exit> with_partial_hint(Session& session, const std::string& id, std::string_view verb,
                               Result<Exit> outcome) {
  if (outcome) return outcome;
  Error& error = outcome.error();
  if (error.code != Code::conflict && error.code != Code::invalid) return outcome;
  const auto task = fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(id));
  if (task && !has_whole_output(*task) && has_readable_state(*task)) {
    error.message += "; `vcp tasks " + std::string(verb) + ' ' + task->task_id +
                     " --partial` shows what it had written by its last verified state";
  }
  return outcome;
}

void warn_of_omitted_files(std::uint64_t count) {
  if (count == 0) return;
  print_warning(counted(count, "file is", "files are") +
                " left out, for lack of room (--out-mb) or for too long a path");
}

}  // namespace vcp::cli
