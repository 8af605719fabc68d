// SPDX-License-Identifier: Apache-2.0
#include "sandbox_files.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/output/warning.hpp"
#include "standard_output.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

bool is_sent_file(const Snapshot::Entry& entry) { return entry.is_sent && entry.stamp.is_file(); }

Result<SandboxFiles> send_snapshot(Session& session, Snapshot& snapshot) {
  const auto count = std::ranges::count_if(
      snapshot.entries, [](const auto& each) { return is_sent_file(each.second); });
  if (std::cmp_greater(count, kMaxTaskFiles)) {
    return fail(Code::too_large,
                "a task cannot have " + std::to_string(count) + " files; --dry-run lists them");
  }
  SandboxFiles files;
  std::size_t room = kMaxInlineFilesBytes;
  for (auto& [path, entry] : snapshot.entries) {
    if (!is_sent_file(entry)) continue;
    if (const auto problem = path_problem(path.substr(1)); !problem.empty()) {
      return fail(Code::invalid, "--file: the path " + path + ' ' + std::string(problem));
    }
    auto content = send_file(session, entry.source, entry.stamp, room);
    if (!content &&
        (content.error().code == Code::conflict || content.error().code == Code::too_large)) {
      entry.is_sent = false;
      entry.failed_to_send = true;
      entry.obstacle = content.error().message;
      continue;
    }
    VCP_TRY(content);
    room -= content->bytes.size();
    files[path.substr(1)] = *std::move(content);
  }
  return files;
}

std::string setting(char letter, const std::string& text = {}) { return letter + text + '\0'; }

/// Gives the files their times, since programs compare those of an index and its source. To let a
/// result be reused after its inputs were made again, only their order is kept.
std::string time_settings(const Snapshot& snapshot, bool keeps_only_order) {
  std::map<FileStamp::Moment, std::vector<std::string>> by_time;
  for (const auto& [path, entry] : snapshot.entries) {
    if (is_sent_file(entry))
      by_time[std::max(entry.stamp.modified, FileStamp::Moment())].push_back(path);
  }
  std::string settings;
  FileStamp::Moment time = std::chrono::sys_days(std::chrono::year(2000) / 1 / 1);
  for (const auto& [modified, paths] : by_time) {
    time = keeps_only_order ? time + std::chrono::seconds(1) : modified;
    for (const std::string& path : paths)
      settings += setting('T', std::to_string(time.time_since_epoch().count()) + path);
  }
  return settings;
}

}  // namespace

std::string tool_name(const std::string& module) {
  const std::filesystem::path path(module);
  return path.extension() == ".wasm" || path.extension() == ".wat" ? path.stem() : path.filename();
}

Result<SandboxFiles> lay_out_with_setup(Session& session, Snapshot& snapshot,
                                        const StandardInput& input, bool is_extended,
                                        Submission& task) {
  VCP_TRY_ASSIGN(SandboxFiles files, send_snapshot(session, snapshot));
  const std::string& folder = snapshot.rules.folder();
  std::string setup = setting('N', tool_name(task.module));
  for (const auto& [path, entry] : snapshot.entries) {
    if (entry.is_sent && entry.stamp.is_folder()) setup += setting('F', with_slash(path));
  }
  setup += setting('C', with_slash(folder)) + time_settings(snapshot, task.reuse);
  if (!input.is_file()) setup += setting('P');
  if (const auto& content = input.content(); !content) {
    setup += setting('H');
  } else if (input.is_file()) {
    files[".vcp/stdin"] = *content;
    setup += setting('I', "/.vcp/stdin");
  }
  if (is_extended) setup += setting('X') + (is_output_an_empty_file() ? setting('O') : "");
  const auto output = FileStamp::of(STDOUT_FILENO);
  if (output && output->is_same_file(FileStamp::of(STDERR_FILENO))) setup += setting('J');
  VCP_TRY_ASSIGN(files[".vcp/setup"], send_bytes(session, std::move(setup)));
  task.env.emplace_back("VCP_EXEC_SETUP=/.vcp/setup");
  const auto sets_folder = [](const std::string& pair) { return pair.starts_with("PWD="); };
  if (std::ranges::none_of(task.env, sets_folder)) task.env.push_back("PWD=" + folder);

  for (std::string& text : task.files_from) {
    const FilesFrom source = split_files_from(text).value();
    text = path_in(folder, source.path).substr(1) + '=' + source.from;
    if (!source.from_path.empty()) text += '/' + source.from_path;
  }
  return files;
}

Result<SandboxFiles> lay_out_at_root(Session& session, Snapshot& snapshot, const Submission& task) {
  VCP_TRY_ASSIGN(const SandboxFiles sent, send_snapshot(session, snapshot));
  const PathRules& rules = snapshot.rules;
  const bool has_absolute_paths = std::ranges::any_of(
      task.argv, [&](const std::string& text) { return text.contains(rules.folder()); });
  SandboxFiles files;
  for (const auto& [path, content] : sent) {
    const std::string shown = rules.shown('/' + path);
    if (shown.starts_with('/') || has_absolute_paths) files[path] = content;
    if (with_slash(shown).starts_with("out/")) {
      print_warning(shown + " is not sent, because this module has its own /out there");
    } else if (!shown.starts_with('/')) {
      files[shown] = content;
    }
  }
  return files;
}

void warn_of_unsent_files(const Snapshot& snapshot, ServerLimits& limits) {
  for (const auto& [path, entry] : snapshot.entries) {
    if (entry.is_sent || entry.obstacle.empty()) continue;
    const std::string excess = limits.obstacle_to_size(entry.stamp.size);
    print_warning(snapshot.rules.shown(path) +
                  " is not sent: " + (excess.empty() ? entry.obstacle + "; see --file" : excess));
  }
}

}  // namespace vcp::cli::exec
