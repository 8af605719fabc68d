// SPDX-License-Identifier: Apache-2.0
#include "downloads.hpp"

#include <atomic>
#include <set>
#include <string>
#include <utility>

#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "file_names.hpp"
#include "manifest.hpp"
#include "parallel.hpp"
#include "receipts/files.hpp"
#include "tasks/run_segments.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exports {

namespace {

/// Returns whether repeating the export would not get this content either.
bool is_withheld(const Error& error) {
  return error.code == Code::not_found || error.code == Code::conflict ||
         error.code == Code::forbidden || error.code == Code::invalid;
}

/// A place where the coordinator keeps files.
struct FilesOfTask {
  std::string task_id;
  bool given = false;  ///< whether the task read the files, rather than wrote them
  std::string folder = {};
};

/// Saves the content of one completed task.
class TaskDownload {
 public:
  TaskDownload(Session& session, FolderWriter& writer, const Row& row, std::atomic_flag& has_warned)
      : session_(session),
        writer_(writer),
        row_(row),
        claims_(row.claims.value()),
        has_warned_(has_warned) {}

  Result<std::vector<Finding>> save(bool with_given, bool with_written) {
    warn_if_unportable({row_.name});
    VCP_TRY(settle("its output", save_output()));
    if (with_written) VCP_TRY(settle("its output files", save_written()));
    if (claims_.is_replayable) {
      const std::string module = "/modules/" + claims_.module_id.to_string() + "/content";
      VCP_TRY(settle("its module", download(module, {claims_.module_id, kMaxModuleBytes})));
      VCP_TRY(settle("its input", download("/tasks/" + row_.task_id + "/input", claims_.input)));
    }
    if (with_given) VCP_TRY(settle("its input files", save_given()));
    return std::move(gaps_);
  }

 private:
  /// Records a gap, or passes on any other error.
  Result<> settle(const std::string& part, const Result<>& saved) {
    if (saved) return {};
    const std::string detail = part + " cannot be saved: " + saved.error().message;
    if (!is_withheld(saved.error()))
      return fail(saved.error().code, subject_of(row_) + ": " + detail);
    gaps_.push_back({Kind::gap, subject_of(row_), detail});
    return {};
  }

  Result<> save_output() {
    if (claims_.output.size == 0) return {};
    VCP_TRY(download("/tasks/" + row_.task_id + "/output", claims_.output));
    return writer_.copy(claims_.output.sha256, output_path(row_.name));
  }

  Result<> save_given() {
    VCP_TRY(download_files(claims_.files.value(), {.task_id = row_.task_id, .given = true}));
    return {};
  }

  Result<> save_written() {
    VCP_TRY_ASSIGN(const auto files, download_written());
    std::vector<std::string> paths;
    for (const ListedFile& file : files) {
      VCP_TRY(writer_.copy(file.sha256, result_path(row_.name, file.path)));
      paths.push_back(file.path);
    }
    warn_if_unportable(paths);
    return {};
  }

  void warn_if_unportable(const std::vector<std::string>& paths) {
    const std::optional<std::string> path = find_unportable(paths);
    if (!path || has_warned_.test_and_set()) return;
    print_warning("names such as " + json::quote(*path) +
                  " may be changed by Windows, macOS or a zip file, and the check then fails");
  }

  Result<std::vector<ListedFile>> download_written() {
    const HashedContent& list = claims_.output_files.value();
    auto files = download_files(list, {.task_id = row_.task_id});
    if (files || !claims_.wants_next || !is_withheld(files.error())) return files;
    // A segment hands its files over to the next one, which keeps them until it has completed.
    VCP_TRY_ASSIGN(const auto next, find_next_segment(session_, row_.task_id));
    if (!next) return files;
    return download_files(list, {.task_id = next->task_id, .given = true, .folder = "state/"});
  }

  Result<std::vector<ListedFile>> download_files(const HashedContent& list,
                                                 const FilesOfTask& from) {
    const GiveBytes give_list = [&](const TakeBytes& take) -> Result<> {
      VCP_TRY_ASSIGN(auto listed, list_task_files(session_, from.task_id, from.given));
      std::erase_if(listed,
                    [&](const ListedFile& file) { return !file.path.starts_with(from.folder); });
      for (ListedFile& file : listed) file.path.erase(0, from.folder.size());
      return take(vcp::to_json(listed));
    };
    VCP_TRY(writer_.require(list.sha256, give_list));
    VCP_TRY_ASSIGN(const auto text,
                   writer_.reader().load(content_path(list.sha256), kMaxListBytes));
    VCP_TRY_ASSIGN(auto files, parse_file_list(text));
    for (const ListedFile& file : files) {
      const std::string target =
          task_file_target(from.task_id, from.folder + file.path, from.given);
      VCP_TRY(download(target, {file.sha256, file.size}));
    }
    return files;
  }

  Result<> download(const std::string& target, const HashedContent& content) {
    return writer_.require(content.sha256, [&](const TakeBytes& take) {
      return download_content(session_, target, content.size, take);
    });
  }

  Session& session_;
  FolderWriter& writer_;
  const Row& row_;
  const Claims& claims_;
  std::atomic_flag& has_warned_;  // of a name that is not portable
  std::vector<Finding> gaps_;
};

/// Returns the segments whose files only the next segment has read. A replay computes those.
std::set<std::string> find_inner_segments(std::span<const Row> rows) {
  std::set<std::string> inner;
  for (const Row& row : rows) inner.insert(row.continues);
  for (const Row& row : rows) {
    if (!row.claims) continue;
    for (const Link& source : row.claims->sources) inner.erase(source.task_id);
  }
  return inner;
}

}  // namespace

Result<std::vector<Finding>> save_content(const Sessions& sessions, std::span<const Row> rows,
                                          FolderWriter& writer) {
  const std::set<std::string> inner = find_inner_segments(rows);
  // The rows of a sweep often share thousands of input files, so only the first one saves them.
  std::set<Digest> lists;
  std::vector<bool> with_given;
  for (const Row& row : rows) {
    with_given.push_back(row.claims && row.claims->files && row.continues.empty() &&
                         lists.insert(row.claims->files->sha256).second);
  }
  std::vector<std::vector<Finding>> gaps(rows.size());
  std::atomic_flag has_warned;
  const Step save = [&](unsigned worker, std::size_t i) -> Result<> {
    const Row& row = rows[i];
    if (!row.claims) return {};
    const bool with_written = row.claims->output_files && !inner.contains(row.task_id);
    VCP_TRY_ASSIGN(
        gaps[i],
        TaskDownload(*sessions[worker], writer, row, has_warned).save(with_given[i], with_written));
    return {};
  };
  VCP_TRY(run_steps("saving content", static_cast<unsigned>(sessions.size()), rows.size(), save));
  std::vector<Finding> all;
  for (const std::vector<Finding>& some : gaps) all.insert(all.end(), some.begin(), some.end());
  return all;
}

}  // namespace vcp::cli::exports
