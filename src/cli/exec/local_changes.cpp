// SPDX-License-Identifier: Apache-2.0
#include "local_changes.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>

#include "base/files/folder_entry.hpp"
#include "cancellation.hpp"
#include "replaced_files.hpp"
#include "vcp/base/try.hpp"
#include "write_check.hpp"

namespace vcp::cli::exec {
namespace {

std::unexpected<Error> cannot_change(const std::string& path) {
  return fail(Code::io, path + ": " + std::generic_category().message(errno));
}

/// Waits until no other call delivers files. A signal ends the wait, so that the caller can remove
/// its staged files before the signal ends the process.
Result<> wait_for_lock(const OwnedDescriptor& folder, const BlockedSignals& signals) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(10);
  while (!lock_folder(folder, std::chrono::milliseconds(100))) {
    if (signals.has_pending()) return fail(Code::conflict, "the delivery was interrupted");
    if (std::chrono::steady_clock::now() > deadline)
      return fail(Code::timed_out,
                  "other calls of vcp exec have been delivering files for ten minutes");
  }
  return {};
}

std::set<std::string> paths_changed_by(const TaskResult& result, const WriteCheck& check) {
  std::set<std::string> paths = result.journal.deleted;
  for (const std::string& path : std::views::keys(result.files)) {
    if (!check.present.contains(path)) paths.insert(path);
  }
  return paths;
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
  explicit StagedChanges(const Snapshot& snapshot) : snapshot_(snapshot) {}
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
      if (!find(snapshot_.place_of(path) + "/.", true)) return cannot_change(path);
    }
    std::vector<ReplacingFile*> written;
    for (const auto& [path, bytes] : result.files) {
      auto entry = find(snapshot_.place_of(path), true);
      if (!entry) return cannot_change(path);
      ReplacingFile& file = files_.try_emplace(path, *std::move(entry)).first->second;
      if (!file.create() || !file.write(bytes)) return cannot_change(path);
      written.push_back(&file);
    }
    ReplacingFile::sync_together(written);
    return {};
  }

  /// Leaves the `present` files untouched, because a further job may be reading them already.
  Result<> commit(const std::set<std::string>& deleted, const std::set<std::string>& present) {
    for (auto& [path, file] : files_) {
      if (!present.contains(path) && !file.replace()) return cannot_change(file.entry().name);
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
    const std::string& folder = snapshot_.rules.folder();
    const std::string start = is_below(path, folder) ? with_slash(folder) : "/";
    const auto make = [&](const FolderEntry& entry, const std::string& relative) {
      if (!makes_folders) return false;
      if (::mkdirat(entry.folder.get(), entry.name.c_str(), ACCESSPERMS) != 0)
        return errno == EEXIST;
      new_folders_.push_back(start + relative);
      return true;
    };
    return FolderEntry::find(open_named_folder(start), path.substr(start.size()), make);
  }

  const Snapshot& snapshot_;
  std::map<std::string, ReplacingFile> files_;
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
  StagedChanges changes(snapshot);
  VCP_TRY(changes.stage(result));

  // If two jobs append to one file, the second must see that the first has replaced it.
  const OwnedDescriptor lock = open_named_folder(recovery_folder().value_or("."));
  VCP_TRY(wait_for_lock(lock, uninterrupted));
  const WriteCheck check = check_writes(snapshot, result);
  if (!check.forbidden.empty()) return fail(Code::conflict, *check.forbidden.begin());
  if (!check.changed.empty())
    return fail(Code::conflict, *check.changed.begin() + " changed during the run");
  VCP_TRY(save_old_files(paths_changed_by(result, check), task_id));
  return changes.commit(result.journal.deleted, check.present);
}

}  // namespace vcp::cli::exec
