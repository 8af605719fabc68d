// SPDX-License-Identifier: Apache-2.0
#include "run_ids.hpp"

#include <optional>
#include <utility>

#include "api/responses.hpp"
#include "base/output/warning.hpp"
#include "run_segments.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Returns the task if it is the first segment of a run. An id that names no task is left for the
/// request that uses it to refuse.
Result<std::optional<TaskInfo>> find_first_segment(Session& session, const std::string& id) {
  Result<TaskInfo> task = fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(id));
  if (!task && client::is_transient(task.error().code)) return std::unexpected(task.error());
  if (!task || !task->segments || task->segment_index || task->set_index != 0) return std::nullopt;
  return std::optional(std::move(*task));
}

}  // namespace

Result<std::string> run_or_same(Session& session, const std::string& id) {
  VCP_TRY_ASSIGN(const auto first, find_first_segment(session, id));
  return first ? first->set_id : id;
}

Result<std::string> cancel_task_or_run(Session& session, const std::string& id) {
  VCP_TRY_ASSIGN(const std::string run, run_or_same(session, id));
  if (run == id) return session.post("/tasks/" + client::percent_encode(id) + "/cancel", {}, {});
  VCP_TRY(session.post("/sets/" + client::percent_encode(run) + "/cancel", {}, {}));
  VCP_TRY_ASSIGN(const auto segments, list_segments(session, run));
  return session.get("/tasks/" +
                     client::percent_encode(segments.empty() ? id : segments.back().task_id));
}

Result<std::string> find_task_with_files(Session& session, const std::string& id) {
  VCP_TRY_ASSIGN(const auto first, find_first_segment(session, id));
  if (!first || first->keep_state) return id;
  VCP_TRY_ASSIGN(const auto segments, list_segments(session, first->set_id));
  if (segments.empty() || segments.back().task_id == first->task_id) return id;
  VCP_TRY(require_run_result(segments));
  return segments.back().task_id;
}

Result<> RunResolver::resolve(Submission& submission) {
  // Files come first, because only the first lookup of an id can warn.
  for (std::string& text : submission.files_from) {
    const std::optional<FilesFrom> files = split_files_from(text);
    if (!files) continue;
    VCP_TRY_ASSIGN(const std::string source, predecessor_for(files->from, /*reads_files=*/true));
    const std::size_t path_size = files->from_path.empty() ? 0 : files->from_path.size() + 1;
    text.replace(text.size() - path_size - files->from.size(), files->from.size(), source);
  }
  for (std::string& id : submission.after) {
    VCP_TRY_ASSIGN(id, predecessor_for(id, /*reads_files=*/false));
  }
  return {};
}

Result<std::string> RunResolver::predecessor_for(const std::string& id, bool reads_files) {
  if (id.ends_with(kSegmentSuffix)) return id.substr(0, id.size() - kSegmentSuffix.size());
  if (const auto known = known_.find(id); known != known_.end()) return known->second;
  VCP_TRY_ASSIGN(const auto first, find_first_segment(session_, id));
  // A run of one segment stays a task, because older coordinators give no single file of a run.
  const bool is_run = first && (!is_completed(*first) || task_wants_next(*first));
  if (is_run && reads_files && first->keep_state) {
    print_warning("--file-from: " + id +
                  " stands for its whole run, so the files are those of the last segment; write " +
                  id + std::string(kSegmentSuffix) + " for the first segment's own, or " +
                  first->set_id + " for the run");
  }
  return known_.emplace(id, is_run ? first->set_id : id).first->second;
}

}  // namespace vcp::cli
