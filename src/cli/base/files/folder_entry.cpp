// SPDX-License-Identifier: Apache-2.0
#include "folder_entry.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <thread>

#include "output_file.hpp"
#include "vcp/base/random.hpp"

namespace vcp::cli {

namespace {

constexpr std::string_view kReplacingFilePrefix = ".vcp-part-";

OwnedDescriptor open_entry(const OwnedDescriptor& folder, const std::string& name, int flags) {
  constexpr mode_t kNewFileMode = 0666;
  return OwnedDescriptor(
      ::openat(folder.get(), name.c_str(), flags | O_NOFOLLOW | O_CLOEXEC, kNewFileMode));
}

std::optional<dev_t> device_of(const OwnedDescriptor& file) {
  struct stat status{};
  return ::fstat(file.get(), &status) == 0 ? std::optional(status.st_dev) : std::nullopt;
}

/// Returns whether syncfs makes files durable here. With FUSE or SMB, it does not reach the server.
bool can_sync_whole(const OwnedDescriptor& file) {
  constexpr std::array<unsigned, 5> kTypes{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,
                                           F2FS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC};
  struct statfs status{};
  return ::fstatfs(file.get(), &status) == 0 &&
         std::ranges::count(kTypes, static_cast<unsigned>(status.f_type)) > 0;
}

}  // namespace

OwnedDescriptor open_named_folder(const std::string& path) {
  return OwnedDescriptor(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

bool lock_folder(const OwnedDescriptor& folder, std::optional<std::chrono::milliseconds> timeout) {
  constexpr std::chrono::milliseconds kPause{20};
  while (::flock(folder.get(), timeout ? LOCK_EX | LOCK_NB : LOCK_EX) != 0 &&
         errno == EWOULDBLOCK && timeout) {
    if (*timeout < kPause) return false;
    std::this_thread::sleep_for(kPause);
    *timeout -= kPause;
  }
  return true;
}

std::optional<FolderEntry> FolderEntry::find(
    const OwnedDescriptor& root, const std::string& path,
    const std::function<bool(const FolderEntry&, const std::string&)>& make_folder) {
  constexpr int kFolder = O_RDONLY | O_DIRECTORY;
  FolderEntry entry{.folder = open_entry(root, ".", kFolder), .name = {}};
  for (std::size_t begin = 0; entry.folder;) {
    const std::size_t slash = path.find('/', begin);
    entry.name = path.substr(begin, slash - begin);
    if (slash == std::string::npos) return entry;
    const auto status = entry.status();
    const bool is_folder = status && S_ISDIR(status->st_mode);
    if (!is_folder && !(make_folder && make_folder(entry, path.substr(0, slash)))) break;
    entry.folder = open_entry(entry.folder, entry.name, kFolder);
    begin = slash + 1;
  }
  return std::nullopt;
}

std::optional<FolderEntry> FolderEntry::parent(std::string folder_name) const {
  OwnedDescriptor above = open_entry(folder, "..", O_RDONLY | O_DIRECTORY);
  if (!above) return std::nullopt;
  return FolderEntry{.folder = std::move(above), .name = std::move(folder_name)};
}

std::optional<struct stat> FolderEntry::status() const {
  struct stat status{};
  if (::fstatat(folder.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) return std::nullopt;
  return status;
}

bool FolderEntry::read(const std::function<bool(std::string_view)>& take) const {
  constexpr std::size_t kChunkBytes = 64 << 10;
  // Without O_NONBLOCK, opening a pipe would wait for a writer.
  const OwnedDescriptor file = open_entry(folder, name, O_RDONLY | O_NONBLOCK);
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) return false;
  std::string part(kChunkBytes, '\0');
  while (true) {
    const ssize_t count = ::read(file.get(), part.data(), part.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return count == 0;
    if (!take({part.data(), static_cast<std::size_t>(count)})) return false;
  }
}

std::optional<Digest> FolderEntry::content() const {
  Sha256 hash;
  const bool whole = read([&hash](std::string_view part) {
    hash.update(part);
    return true;
  });
  return whole ? std::optional(hash.finish()) : std::nullopt;
}

bool FolderEntry::remove_file() const { return ::unlinkat(folder.get(), name.c_str(), 0) == 0; }

bool FolderEntry::remove_empty_folder() const {
  return ::unlinkat(folder.get(), name.c_str(), AT_REMOVEDIR) == 0;
}

std::optional<std::string> FolderEntry::set_aside() const {
  constexpr int kMaxCopies = 10'000;
  for (int copy = 1; copy <= kMaxCopies; ++copy) {
    std::string kept = name + (copy == 1 ? ".kept" : ".kept-" + std::to_string(copy));
    struct stat status{};
    if (::fstatat(folder.get(), kept.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0) continue;
    if (::renameat(folder.get(), name.c_str(), folder.get(), kept.c_str()) != 0) break;
    return kept;
  }
  return std::nullopt;
}

ReplacingFile::~ReplacingFile() {
  if (cleanup_) ::unlinkat(entry_.folder.get(), temporary_.c_str(), 0);
}

bool ReplacingFile::is_temporary_name(std::string_view name) {
  return name.starts_with(kReplacingFilePrefix) &&
         name.find_first_not_of("0123456789", kReplacingFilePrefix.size()) ==
             std::string_view::npos;
}

bool ReplacingFile::create() {
  temporary_ = std::string(kReplacingFilePrefix) + std::to_string(SystemRandom().next());
  // A signal can arrive as soon as the file exists.
  cleanup_.emplace([this] { ::unlinkat(entry_.folder.get(), temporary_.c_str(), 0); });
  file_ = open_entry(entry_.folder, temporary_, O_WRONLY | O_CREAT | O_EXCL);
  if (!file_) return false;
  const auto old = entry_.status();
  if (!old || !S_ISREG(old->st_mode)) return true;
  // Ignore failures: only root may change the owner, and some file systems have no modes.
  if (::fchown(file_.get(), old->st_uid, old->st_gid) != 0) errno = 0;
  ::fchmod(file_.get(), old->st_mode & 0777);
  return true;
}

bool ReplacingFile::write(std::string_view bytes) {
  is_synced_ = false;
  return write_fully(file_.get(), bytes);
}

void ReplacingFile::sync_together(std::span<ReplacingFile* const> files) {
  // syncfs also waits for what other programs have written, so it pays only for many files.
  constexpr std::size_t kFewestFiles = 16;
  if (files.size() < kFewestFiles) return;
  const OwnedDescriptor& first = files.front()->file_;
  const std::optional<dev_t> device = device_of(first);
  if (!device || !can_sync_whole(first) || ::syncfs(first.get()) != 0) return;
  for (ReplacingFile* const each : files) {
    each->is_synced_ = device_of(each->file_) == device;
  }
}

bool ReplacingFile::replace() {
  const int folder = entry_.folder.get();
  // Without the sync, a power cut could leave an empty file under the new name.
  // Before Linux 5.8, syncfs hides write errors, so even a synced file is asked for them.
  const int synced = is_synced_ ? ::sync_file_range(file_.get(), 0, 0, SYNC_FILE_RANGE_WAIT_AFTER)
                                : ::fsync(file_.get());
  if (synced != 0) return false;
  if (::renameat(folder, temporary_.c_str(), folder, entry_.name.c_str()) != 0) return false;
  cleanup_.reset();
  return true;
}

}  // namespace vcp::cli
