// SPDX-License-Identifier: Apache-2.0
#include "local_changes.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <deque>
#include <filesystem>
#include <ranges>

#include "base/files/cache_directory.hpp"
#include "base/files/folder_entry.hpp"
#include "cancellation.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "write_check.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::chrono::days kRecoveryPeriod{7};

std::unexpected<Error> cannot_change(const std::string& path) {
  return fail(Code::io, path + ": " + std::generic_category().message(errno));
}

std::string date_of(std::chrono::system_clock::time_point moment) {
  const std::time_t time = std::chrono::system_clock::to_time_t(moment);
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%F", ::gmtime_r(&time, &parts))};
}

Result<std::filesystem::path> recovery_folder() {
  VCP_TRY_ASSIGN(const auto state, state_directory());
  VCP_TRY(make_directory(state / "replaced"));
  return state / "replaced";
}

/// Saves the files that a result replaces or deletes, and removes those that have expired.
Result<> save_old_files(const TaskResult& result, const std::string& task_id) {
  std::set<std::string> paths = result.journal.deleted;
  for (const std::string& path : std::views::keys(result.files)) paths.insert(path);
  std::erase_if(paths, [](const std::string& path) {
    return !FileStamp::of(path).value_or(FileStamp()).is_file();
  });
  if (paths.empty()) return {};

  VCP_TRY_ASSIGN(const auto folder, recovery_folder());
  VCP_TRY_ASSIGN(const auto dates, names_in(folder));
  const auto now = std::chrono::system_clock::now();
  for (const std::string& date : dates) {
    if (date < date_of(now - kRecoveryPeriod)) (void)remove_path(folder / date);
  }
  VCP_TRY(make_directory(folder / date_of(now)));
  std::string own = folder / date_of(now) / (client::percent_encode(task_id) + "-XXXXXX");
  if (::mkdtemp(own.data()) == nullptr) return cannot_change(own);
  for (const std::string& path : paths) {
    const std::string copy = own + path;
    VCP_TRY(make_directory(parent_of(copy)));
    std::error_code error;
    if (::link(path.c_str(), copy.c_str()) != 0) std::filesystem::copy_file(path, copy, error);
    if (error)
      return fail(Code::io, "cannot save the old file as " + copy + ": " + error.message());
  }
  return {};
}

/// Keeps a private file private when it is renamed or compressed, since the sandbox has no modes.
void inherit_privacy(const Snapshot& snapshot, const TaskResult& result) {
  std::set<std::string> sources = result.journal.deleted;
  for (const std::string& path : std::views::keys(result.files))
    sources.insert(std::filesystem::path(path).replace_extension());
  mode_t mask = ::umask(S_IRWXG | S_IRWXO);
  for (const std::string& path : sources) {
    const Snapshot::Entry* const entry = snapshot.find(path);
    if (entry == nullptr || !entry->stamp.is_file()) continue;
    if ((entry->stamp.mode & S_IRGRP) == 0) mask |= S_IRWXG;
    if ((entry->stamp.mode & S_IROTH) == 0) mask |= S_IRWXO;
  }
  ::umask(mask);
}

/// New files under temporary names, and their new folders. Without commit(), all of them go again.
class StagedChanges {
 public:
  explicit StagedChanges(const PathRules& rules) : rules_(rules) {}
  StagedChanges(const StagedChanges&) = delete;
  StagedChanges& operator=(const StagedChanges&) = delete;
  ~StagedChanges() {
    files_.clear();
    for (const std::string& path : std::views::reverse(new_folders_)) {
      if (const auto entry = find(path, false)) (void)entry->remove_empty_folder();
    }
  }

  Result<> stage(const TaskResult& result) {
    for (const std::string& path : result.journal.made_folders) {
      if (!find(path + "/.", true)) return cannot_change(path);
    }
    std::vector<ReplacingFile*> written;
    for (const auto& [path, bytes] : result.files) {
      auto entry = find(path, true);
      if (!entry) return cannot_change(path);
      ReplacingFile& file = files_.emplace_back(*std::move(entry));
      if (!file.create() || !file.write(bytes)) return cannot_change(path);
      written.push_back(&file);
    }
    ReplacingFile::sync_together(written);
    return {};
  }

  Result<> commit(const std::set<std::string>& deleted) {
    for (ReplacingFile& file : files_) {
      if (!file.replace()) return cannot_change(file.entry().name);
    }
    new_folders_.clear();
    // In descending order, a folder follows its contents.
    for (const std::string& path : std::views::reverse(deleted)) {
      const auto entry = find(path, false);
      if (!entry || !(entry->remove_file() || entry->remove_empty_folder()))
        return cannot_change(path);
    }
    return {};
  }

 private:
  /// Follows no link, even one that has appeared since the check.
  std::optional<FolderEntry> find(const std::string& path, bool makes_folders) {
    const std::string start = is_below(path, rules_.folder()) ? with_slash(rules_.folder()) : "/";
    const auto make = [&](const FolderEntry& entry, const std::string& relative) {
      if (!makes_folders) return false;
      if (::mkdirat(entry.folder.get(), entry.name.c_str(), ACCESSPERMS) != 0)
        return errno == EEXIST;
      new_folders_.push_back(start + relative);
      return true;
    };
    return FolderEntry::find(open_named_folder(start), path.substr(start.size()), make);
  }

  const PathRules& rules_;
  std::deque<ReplacingFile> files_;
  std::vector<std::string> new_folders_;
};

}  // namespace

Result<> apply_changes(const Snapshot& snapshot, const TaskResult& result,
                       const std::string& task_id) {
  if (result.files.empty() && result.journal.made_folders.empty() && result.journal.deleted.empty())
    return {};
  // Each staged file holds two descriptors.
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
  inherit_privacy(snapshot, result);
  const BlockedSignals uninterrupted;
  StagedChanges changes(snapshot.rules);
  VCP_TRY(changes.stage(result));

  // If two jobs append to one file, the second must see that the first has replaced it.
  const OwnedDescriptor lock = open_named_folder(recovery_folder().value_or("."));
  if (!lock_folder(lock, std::chrono::minutes(10)))
    return fail(Code::timed_out,
                "other calls of vcp exec have been delivering files for ten minutes");
  const WriteCheck check = check_writes(snapshot, result);
  if (!check.forbidden.empty()) return fail(Code::conflict, *check.forbidden.begin());
  if (!check.changed.empty())
    return fail(Code::conflict, *check.changed.begin() + " changed during the run");
  VCP_TRY(save_old_files(result, task_id));
  return changes.commit(result.journal.deleted);
}

}  // namespace vcp::cli::exec
