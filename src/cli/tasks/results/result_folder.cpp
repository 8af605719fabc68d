// SPDX-License-Identifier: Apache-2.0
#include "result_folder.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <system_error>

#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace fs = std::filesystem;

namespace {

/// Writing this much takes longer than a sync, so a larger group would gain nothing.
constexpr std::size_t kMaxWaitingBytes = std::size_t{8} << 20;

/// A waiting file holds two descriptors. Together they take at most half of the process's limit,
/// after a reserve for connections.
std::size_t max_waiting_files() {
  return static_cast<std::size_t>(std::clamp((::sysconf(_SC_OPEN_MAX) - 64) / 4, 1L, 256L));
}

/// Renames any path component that has the record's name, so that a program cannot forge a record
/// and get files removed.
std::string avoid_record_name(const std::string& path) {
  fs::path safe;
  for (const fs::path& name : fs::path(path)) {
    safe /= name == kResultRecordName ? name.string() + ".out" : name.string();
  }
  if (safe != path) print_warning("the program's file " + path + " is saved as " + safe.string());
  return safe.string();
}

template <class Value>
bool has_path_below(const std::map<std::string, Value>& files, const std::string& folder) {
  const auto first = files.lower_bound(folder + "/");
  return first != files.end() && first->first.starts_with(folder + "/");
}

/// Removes the parent folders of a deleted file, as long as they are empty.
void remove_empty_parents(const FolderEntry& file, std::string_view path) {
  std::optional<FolderEntry> parent;
  for (std::size_t end = path.rfind('/'); end != std::string_view::npos; end = path.rfind('/')) {
    path = path.substr(0, end);
    parent = (parent ? *parent : file).parent(std::string(path.substr(path.rfind('/') + 1)));
    if (!parent || !parent->remove_empty_folder()) return;
  }
}

}  // namespace

ResultFolder::ResultFolder(std::string path, const std::set<std::string>& inputs)
    : path_(std::move(path)) {
  for (const std::string& input : inputs) {
    struct stat status{};
    if (::stat(input.c_str(), &status) == 0) spared_.emplace(status.st_dev, status.st_ino);
  }
}

ResultFolder::~ResultFolder() {
  // The files that were complete before a download failed are kept.
  if (const Result<> placed = place_waiting_files(); !placed) print_warning(placed.error().message);
}

Result<> ResultFolder::begin_file(const std::string& path) {
  if (const std::string_view flaw = result_path_flaw(path); !flaw.empty()) {
    return fail(Code::invalid,
                "skipping a file that the program wrote: its path " + std::string(flaw));
  }
  VCP_TRY(open());
  if (written_.empty() && waiting_.empty()) save_record();
  file_path_ = avoid_record_name(path);
  file_hash_ = Sha256();
  auto entry = FolderEntry::find(root_, file_path_,
                                 [this](const FolderEntry& parent, const std::string& below) {
                                   return make_subfolder(parent, below);
                                 });
  if (!entry) return failed(file_path_);
  file_ = std::make_unique<ReplacingFile>(std::move(*entry));
  return file_->create() ? Result<>() : failed(file_path_);
}

Result<> ResultFolder::write(std::string_view bytes) {
  file_hash_.update(bytes);
  waiting_bytes_ += bytes.size();
  return file_->write(bytes) ? Result<>() : failed(file_path_);
}

Result<> ResultFolder::end_file(const std::optional<Digest>& expected) {
  const Digest content = file_hash_.finish();
  if (expected && content != *expected) {
    return fail(Code::corrupt,
                plain_text(file_path_) + " does not match the file that the task wrote");
  }
  waiting_.push_back({.path = file_path_, .content = content, .file = std::move(file_)});
  static const std::size_t kMaxWaitingFiles = max_waiting_files();
  const bool is_full = waiting_.size() >= kMaxWaitingFiles || waiting_bytes_ >= kMaxWaitingBytes;
  return is_full ? place_waiting_files() : Result<>();
}

Result<> ResultFolder::place_waiting_files() {
  const std::vector<WaitingFile> group = std::exchange(waiting_, {});
  waiting_bytes_ = 0;
  std::string lines;
  std::vector<ReplacingFile*> files;
  for (const auto& [path, content, file] : group) {
    lines += result_record_line(path, content);
    files.push_back(file.get());
  }
  // Record the files first, so that an interrupted run never leaves an unrecorded result.
  if (record_ && !record_->write(lines)) return failed(std::string(kResultRecordName));
  ReplacingFile::sync_together(files);
  for (const auto& [path, content, file] : group) {
    if (!make_room(file->entry(), path, content) || !file->replace()) return failed(path);
    // On a case-insensitive file system, the record may list this file under another name.
    if (const auto status = file->entry().status()) spared_.emplace(status->st_dev, status->st_ino);
    earlier_.files.erase(path);
    written_[path] = content;
  }
  folder_cleanups_.clear();
  return {};
}

Result<> ResultFolder::write_file(const std::string& path, std::string_view bytes) {
  Result<> done = begin_file(path);
  if (done) done = write(bytes);
  return done ? end_file() : done;
}

Result<> ResultFolder::finish(EarlierResults earlier) {
  VCP_TRY(open());
  VCP_TRY(place_waiting_files());
  const bool had_results = !earlier_.files.empty();
  if (earlier == EarlierResults::remove) remove_earlier("");
  if (had_results || !written_.empty()) save_record();
  if (!removed_.empty()) {
    std::cerr << "vcp: "
              << plain_text(path_ + ": removed results of an earlier run: " + list_names(removed_))
              << '\n';
  }
  if (!overwritten_.empty()) {
    print_warning(path_ +
                  ": replaced files that no earlier run had recorded: " + list_names(overwritten_));
  }
  std::vector<std::string> others = leftovers();
  if (earlier == EarlierResults::remove) {
    std::erase_if(others, [this](const std::string& path) { return remove_unfinished(path); });
  }
  if (!others.empty()) {
    print_warning(path_ + " also holds files that are not from this run: " + list_names(others));
  }
  return {};
}

Result<> ResultFolder::open() {
  if (root_) return {};
  VCP_TRY(make_folder(path_));
  root_ = open_named_folder(path_);
  if (!root_) return failed(file_path_);
  // On a file system without locks, concurrent runs may leave each other's files unrecorded.
  if (!lock_folder(root_, std::chrono::seconds(0))) {
    std::cerr << "vcp: waiting for another run that is writing into " << plain_text(path_) << '\n';
    lock_folder(root_);
  }
  read_record();
  return {};
}

void ResultFolder::read_record() {
  const auto entry = FolderEntry::find(root_, std::string(kResultRecordName));
  if (!entry || !entry->status()) return;
  std::string text;
  const bool whole = entry->read(
      [&text](std::string_view part) { return text.append(part).size() <= kMaxResultRecordBytes; });
  if (whole) earlier_ = parse_result_record(text);
  if (whole && !earlier_.is_damaged) return;
  print_warning((fs::path(path_) / kResultRecordName).string() +
                " is not a valid record of results, so some earlier ones may stay");
}

void ResultFolder::save_record() {
  std::string text;
  for (const auto& [path, contents] : earlier_.files) {
    for (const Digest& content : contents) text += result_record_line(path, content);
  }
  for (const auto& [path, content] : written_) text += result_record_line(path, content);
  const std::string name(kResultRecordName);
  auto entry = FolderEntry::find(root_, name);
  const auto old = entry ? entry->status() : std::nullopt;
  const bool has_room =
      entry && (!old || S_ISREG(old->st_mode) || set_aside(*entry, name, "is not a file"));
  if (has_room && record_.emplace(std::move(*entry)).create() && record_->write(text) &&
      record_->replace()) {
    return;
  }
  // The results matter more than their record.
  const std::string reason = std::generic_category().message(errno);
  print_warning((fs::path(path_) / name).string() + " cannot be written: " + reason);
  record_.reset();
}

bool ResultFolder::make_subfolder(const FolderEntry& entry, const std::string& path) {
  constexpr mode_t kFolderMode = 0777;
  if (const auto old = entry.status(); old && !remove_if_unchanged(entry, path)) {
    const char* const why = S_ISLNK(old->st_mode) ? "is a link" : "is not a folder";
    if (!set_aside(entry, path, why)) return false;
  }
  folder_cleanups_.emplace_front(
      [this, path] { ::unlinkat(root_.get(), path.c_str(), AT_REMOVEDIR); });
  return ::mkdirat(entry.folder.get(), entry.name.c_str(), kFolderMode) == 0;
}

/// Prepares the entry to be replaced by a file whose hash is `content`.
bool ResultFolder::make_room(const FolderEntry& entry, const std::string& path,
                             const Digest& content) {
  const auto old = entry.status();
  if (!old) return true;
  if (S_ISDIR(old->st_mode)) {
    const bool held_results = has_path_below(earlier_.files, path);
    remove_earlier(path + "/");
    if (!entry.status() || entry.remove_empty_folder()) return true;
    // A program must not be able to move the user's own folders, as it could with `--out .`.
    errno = EISDIR;
    return held_results && set_aside(entry, path, "is a folder with other files");
  }
  if (!S_ISREG(old->st_mode)) {
    return set_aside(entry, path, S_ISLNK(old->st_mode) ? "is a link" : "is not a file");
  }
  const auto found = entry.content();
  if (found == content) return true;
  const auto recorded = earlier_.files.find(path);
  if (recorded == earlier_.files.end()) {
    overwritten_.push_back(path);
    return true;
  }
  return (found && recorded->second.contains(*found)) ||
         set_aside(entry, path, "was changed after an earlier run wrote it");
}

bool ResultFolder::set_aside(const FolderEntry& entry, const std::string& path,
                             std::string_view why) const {
  const auto name = entry.set_aside();
  if (!name) return false;
  print_warning((fs::path(path_) / path).string() + " " + std::string(why) +
                ", and was renamed to " + *name);
  return true;
}

/// Removes the unchanged earlier results whose paths begin with `prefix`.
void ResultFolder::remove_earlier(const std::string& prefix) {
  auto next = earlier_.files.lower_bound(prefix);
  while (next != earlier_.files.end() && next->first.starts_with(prefix)) {
    const std::string& path = next->first;
    const auto entry = FolderEntry::find(root_, path);
    if (entry && remove_if_unchanged(*entry, path)) remove_empty_parents(*entry, path);
    const auto left = entry ? entry->status() : std::nullopt;
    // A changed result stays in the record, so that no later run overwrites it.
    next = left && S_ISREG(left->st_mode) ? std::next(next) : earlier_.files.erase(next);
  }
}

bool ResultFolder::remove_if_unchanged(const FolderEntry& entry, const std::string& path) {
  const auto recorded = earlier_.files.find(path);
  const auto status = entry.status();
  if (recorded == earlier_.files.end() || !status || !S_ISREG(status->st_mode) ||
      spared_.contains({status->st_dev, status->st_ino})) {
    return false;
  }
  const auto content = entry.content();
  if (!content || !recorded->second.contains(*content) || !entry.remove_file()) return false;
  removed_.push_back(path);
  return true;
}

/// Removes the temporary files that a killed run left at or below `path`, and returns whether that
/// path is gone. The search ends at the first other file, because the user's folders may be huge.
bool ResultFolder::remove_unfinished(const std::string& path) const {
  if (remove_if_temporary(path)) return true;
  const auto is_idle_folder = [](const fs::path& place) {
    std::error_code ignored;
    // Another run may have this subfolder as its `--out`.
    return fs::is_directory(fs::symlink_status(place, ignored)) &&
           lock_folder(open_named_folder(place.string()), std::chrono::seconds(0));
  };
  const fs::path top = fs::path(path_) / path;
  if (!is_idle_folder(top)) return false;
  std::error_code error;
  for (fs::recursive_directory_iterator at(top, error), end; !error && at != end;
       at.increment(error)) {
    const std::string below = path + at->path().native().substr(top.native().size());
    if (!is_idle_folder(at->path()) && !remove_if_temporary(below)) return false;
  }
  return !fs::exists(top, error);
}

bool ResultFolder::remove_if_temporary(const std::string& path) const {
  if (!ReplacingFile::is_temporary_name(fs::path(path).filename().native())) return false;
  const auto entry = FolderEntry::find(root_, path);
  if (!entry || earlier_.files.contains(path) || !entry->remove_file()) return false;
  remove_empty_parents(*entry, path);
  return true;
}

/// Lists the entries that this run did not write. A folder with no new results is listed only once.
std::vector<std::string> ResultFolder::leftovers() const {
  std::vector<std::string> others;
  std::error_code error;
  const std::size_t root_length = (fs::path(path_) / "").native().size();
  for (fs::recursive_directory_iterator at(path_, error), end; !error && at != end;
       at.increment(error)) {
    const std::string path = at->path().native().substr(root_length);
    if (path == kResultRecordName || written_.contains(path) || has_path_below(written_, path)) {
      continue;
    }
    std::error_code ignored;
    if (path.ends_with(kStateLockSuffix) ||
        fs::exists(at->path().native() + kStateLockSuffix, ignored))
      continue;
    others.push_back(path);
    at.disable_recursion_pending();
  }
  return others;
}

std::unexpected<Error> ResultFolder::failed(const std::string& path) const {
  const std::string reason = std::generic_category().message(errno);
  return fail(Code::io,
              plain_text((fs::path(path_) / path).string()) + " cannot be written: " + reason);
}

}  // namespace vcp::cli
