// SPDX-License-Identifier: Apache-2.0
#include "write_check.hpp"

#include <unistd.h>

#include <algorithm>
#include <ranges>

#include "vcp/base/hash.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/text/shell_word.hpp"

namespace vcp::cli::exec {
namespace {

enum class Change : std::uint8_t { write, make_folder, remove };

bool is_output_stream(const FileStamp& stamp) {
  return stamp.is_same_file(FileStamp::of(STDOUT_FILENO)) ||
         stamp.is_same_file(FileStamp::of(STDERR_FILENO));
}

/// Returns why nothing may be changed at a path, or "".
std::string_view flaw_of_place(const std::string& path, const std::string& folder,
                               const TaskResult& result) {
  if (is_hidden(path, folder)) return "it is hidden";
  if (path == folder || is_below(folder, path)) return "it contains the working folder";
  if (is_link(path)) return "it is a link";
  for (std::string above = parent_of(path); above != folder && above != "/";
       above = parent_of(above)) {
    if (is_link(above)) return "it is behind a link";
    const auto stamp = FileStamp::of(above);
    if ((stamp && !stamp->is_folder()) || result.files.contains(above))
      return "a file is in its way";
  }
  return {};
}

bool allows_change(const PathRules& rules, const std::string& path, Change change) {
  return change == Change::make_folder ? rules.may_make_folder(path) : rules.may_write(path);
}

/// Returns why nothing may be changed at a path behind a linked folder, or "". The user may not
/// know where a link leads, so naming the path is not enough: --writes must match its real place
/// too.
std::string flaw_behind_link(const Snapshot& snapshot, const TaskResult& result,
                             const std::string& path, Change change) {
  const PathRules rules = snapshot.rules.without_names();
  const std::string place = snapshot.place_of(path);
  if (is_hidden(path, rules.folder())) return "it is hidden";
  if (change == Change::remove) return "it is behind a link, where nothing is deleted";
  if (const auto flaw = flaw_of_place(place, rules.folder(), result); !flaw.empty())
    return "it leads to " + shell_word(rules.shown(place)) + ", and " + std::string(flaw);
  if (real_path(path) != real_path(place)) return "it is behind a link that changed during the run";
  if (allows_change(rules, path, change) && allows_change(rules, place, change)) return {};
  return "it is behind a link; to allow that, add --writes " +
         shell_word(literal_pattern(rules.shown(path))) + " --writes " +
         shell_word(literal_pattern(rules.shown(place)));
}

/// Returns why an existing file or folder may not be changed in this way, or "".
std::string_view flaw_of_target(const std::string& path, const FileStamp& stamp, Change change) {
  if (change == Change::make_folder) return stamp.is_folder() ? "" : "it is not a folder";
  if (::access((change == Change::write ? path : parent_of(path)).c_str(), W_OK) != 0)
    return "it is read-only";
  if (change == Change::remove && stamp.is_folder()) return {};
  if (!stamp.is_file()) return "it is not a regular file";
  if ((stamp.mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0) return "it is executable";
  if (is_output_stream(stamp)) return "an output stream is redirected to it";
  return {};
}

/// Returns why the result may not delete a path, or "".
std::string_view flaw_of_deletion(const Snapshot& snapshot, const Journal& journal,
                                  const std::string& path) {
  if (!snapshot.is_sent(path)) return "it was not sent";
  for (const std::string& name : names_in(path).value_or(std::vector<std::string>())) {
    if (!journal.deleted.contains(with_slash(path) + name)) return "it is not empty";
  }
  return {};
}

/// Returns whether the program emptied the file or renamed another to it, so that nothing which was
/// there before could have remained. Without a journal, every file starts empty.
bool was_written_anew(const TaskResult& result, const std::string& path) {
  return !result.has_journal ||
         std::ranges::any_of(result.journal.accesses, [&](const Access& access) {
           return access.kind == Access::Kind::overwrote && path_in("/", access.path) == path;
         });
}

/// Returns whether writing a file would leave it as it is. Two jobs that append the same line also
/// have equal files, but a local run would keep both lines.
bool is_already_written(const TaskResult& result, const std::string& path, const FileStamp& stamp) {
  const std::string_view bytes = result.files.at(path);
  return stamp.size == bytes.size() && was_written_anew(result, path) &&
         hash_file(path) == sha256(bytes);
}

void check_change(const Snapshot& snapshot, const TaskResult& result, const std::string& path,
                  Change change, WriteCheck& check) {
  const PathRules& rules = snapshot.rules;
  const auto now = FileStamp::of(path);
  const std::string place = snapshot.place_of(path);
  std::string flaw = place == path ? std::string(flaw_of_place(path, rules.folder(), result))
                                   : flaw_behind_link(snapshot, result, path, change);
  if (flaw.empty() && now) flaw = flaw_of_target(path, *now, change);
  if (flaw.empty() && change == Change::remove)
    flaw = flaw_of_deletion(snapshot, result.journal, path);
  if (change != Change::write && result.files.contains(path)) flaw = "it is also written as a file";
  const Snapshot::Entry* const entry = snapshot.find(place);
  const auto before = entry != nullptr ? std::optional(entry->stamp) : std::nullopt;
  if (!flaw.empty()) {
    check.forbidden.insert("the result may not change " + shell_word(rules.shown(path)) +
                           ", because " + flaw);
  } else if (!allows_change(rules, path, change)) {
    check.unexpected.insert(path);
  } else if (change != Change::make_folder && now != before) {
    const bool is_present =
        change == Change::write && !before && is_already_written(result, path, *now);
    (is_present ? check.present : check.changed).insert(path);
  }
}

/// Returns the stamps of all files that a module without a journal may have read.
std::multimap<std::string, FileStamp> stamps_of_all_inputs(const Snapshot& snapshot) {
  std::multimap<std::string, FileStamp> stamps;
  for (const auto& [path, entry] : snapshot.entries) {
    // A call with --accept sends nothing, so it cannot tell which files would fail.
    const bool was_chosen = entry.is_sent || entry.failed_to_send;
    // In `tool a > a.out`, the shell changes a neighbour before every call.
    if (was_chosen && entry.stamp.is_file() && !is_output_stream(entry.stamp))
      stamps.emplace(path, entry.stamp);
  }
  return stamps;
}

}  // namespace

WriteCheck check_writes(const Snapshot& snapshot, const TaskResult& result) {
  WriteCheck check;
  for (const std::string& path : std::views::keys(result.files))
    check_change(snapshot, result, path, Change::write, check);
  for (const std::string& path : result.journal.made_folders)
    check_change(snapshot, result, path, Change::make_folder, check);
  for (const std::string& path : result.journal.deleted)
    check_change(snapshot, result, path, Change::remove, check);
  for (const std::string& path : result.journal.made_links) {
    check.forbidden.insert("the result may not make the link " +
                           shell_word(snapshot.rules.shown(path)));
  }
  return check;
}

std::vector<std::string> drop_temporary_files(const PathRules& rules, TaskResult& result) {
  std::vector<std::string> dropped;
  for (const std::string& path : std::views::keys(result.files)) {
    const bool may_be_wanted = is_below(path, rules.folder()) ||
                               rules.is_named_or_neighbour(path) || rules.may_write(path) ||
                               FileStamp::of(path);
    if (parent_of(path) == "/tmp" && !may_be_wanted) dropped.push_back(path);
  }
  for (const std::string& path : dropped) result.files.erase(path);
  return dropped;
}

std::multimap<std::string, FileStamp> stamps_that_matter(const Snapshot& snapshot,
                                                         const TaskResult& result) {
  std::multimap<std::string, FileStamp> stamps;
  if (!result.has_journal) stamps = stamps_of_all_inputs(snapshot);
  for (const Access& access : result.journal.accesses) {
    const std::string path = path_in("/", access.path);
    const Snapshot::Entry* const entry = snapshot.find(path);
    if (access.kind == Access::Kind::overwrote || entry == nullptr) continue;
    if (entry->is_sent && entry->stamp.is_file()) stamps.emplace(path, entry->stamp);
  }
  for (const std::string& path : std::views::keys(result.files))
    stamps.emplace(path, FileStamp::of(path).value_or(FileStamp()));
  return stamps;
}

std::string fingerprint_of(const Snapshot& snapshot, const TaskResult& result) {
  constexpr std::size_t kDigits = 12;
  std::string stamps = snapshot.rules.folder();
  for (const auto& [path, stamp] : stamps_that_matter(snapshot, result)) stamps += stamp.text();
  return sha256(stamps).hex().substr(0, kDigits);
}

}  // namespace vcp::cli::exec
