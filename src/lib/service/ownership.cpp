// SPDX-License-Identifier: Apache-2.0
// Root adopts the owner's file system ids (setfsuid) instead of becoming the owner. A dynamic user
// cannot enter /var/lib/private or read root's keys, and while its service is stopped it has no
// name that a database could authenticate. Files are created with the right owner, so a command
// that is killed leaves nothing to repair.
#include "vcp/service/ownership.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"

namespace vcp::ownership {
namespace {

namespace fs = std::filesystem;
using Status = struct stat;
using Names = std::initializer_list<std::string_view>;

/// The recursion limit, which is far deeper than any directory that the programs create.
constexpr int kMaxDepth = 16;
constexpr int kMaxWarnings = 5;
constexpr int kMaxLinks = 40;

// --- Directories. They are walked by descriptor, because the owner may lack access to the path
// that leads to them, and can replace any entry in them with a link.

struct CloseDirectory {
  void operator()(DIR* directory) const { ::closedir(directory); }
};
using Directory = std::unique_ptr<DIR, CloseDirectory>;

/// Opens a directory. On failure, returns null and sets errno.
Directory open_directory(int parent, const char* name, int flags = 0) {
  const int descriptor = ::openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
  if (descriptor < 0) return nullptr;
  Directory directory(::fdopendir(descriptor));
  if (!directory) ::close(descriptor);
  return directory;
}

/// Lists a directory, except for lost+found, which belongs to root if it is a mount point.
std::vector<std::string> names_in(DIR* directory) {
  std::vector<std::string> names;
  ::rewinddir(directory);
  while (const dirent* const entry = ::readdir(directory)) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != ".." && name != "lost+found") names.emplace_back(name);
  }
  return names;
}

/// Calls fstatat(2). On failure, returns nothing and sets errno.
std::optional<Status> status_of(int parent, const char* name, int flags = 0) {
  Status status{};
  if (::fstatat(parent, name, &status, flags) != 0) return std::nullopt;
  return status;
}

/// Returns true if the file is a mount point, which is how containers are given single files.
/// Before Linux 5.8, this detects only files mounted from another file system.
bool is_mount_point(int parent, const char* name) {
  struct statx status{};
  if (::statx(parent, name, AT_SYMLINK_NOFOLLOW, 0, &status) == 0 &&
      (status.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0) {
    return (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  }
  const std::optional<Status> own = status_of(parent, name, AT_SYMLINK_NOFOLLOW);
  const std::optional<Status> above = status_of(parent, "", AT_EMPTY_PATH);
  return own && above && own->st_dev != above->st_dev;
}

/// Returns true if every symbolic link in `path` is owned by root. `links` counts the links.
bool has_only_root_owned_links(int parent, const fs::path& path, int& links) {
  fs::path way;
  for (const fs::path& name : path) {
    way /= name;
    const std::optional<Status> status = status_of(parent, way.c_str(), AT_SYMLINK_NOFOLLOW);
    if (!status) return false;
    if (!S_ISLNK(status->st_mode)) continue;
    if (status->st_uid != 0 || ++links > kMaxLinks) return false;
    std::array<char, PATH_MAX + 1> target{};
    if (::readlinkat(parent, way.c_str(), target.data(), PATH_MAX) < 0) return false;
    if (!has_only_root_owned_links(parent, way.parent_path() / target.data(), links)) return false;
  }
  return true;
}

/// Returns true if root has put an external file at this name, by a mount or a symbolic link.
bool is_provided_by_root(int parent, const char* name) {
  const std::optional<Status> target = status_of(parent, name);
  const std::optional<Status> own = status_of(parent, name, AT_SYMLINK_NOFOLLOW);
  if (!target || !own || !S_ISREG(target->st_mode)) return false;
  int links = 0;
  return S_ISLNK(own->st_mode) ? has_only_root_owned_links(parent, name, links)
                               : is_mount_point(parent, name);
}

// --- Messages

std::string user_name(uid_t user) {
  const passwd* const entry = ::getpwuid(user);
  return entry != nullptr ? std::string(entry->pw_name) : fmt::format("user {}", user);
}

std::string cannot_use(const fs::path& path, int error) {
  return fmt::format("cannot use {}: {}", path.string(), std::generic_category().message(error));
}

/// Returns the command that makes `user` the owner of everything in `tree`. It uses --reference if
/// possible, because a service may see different user ids than the administrator's shell.
std::string chown_command(const fs::path& tree, const Status& status, uid_t user) {
  const std::string word = shell_word((fs::absolute(tree) / "").native());
  if (status.st_uid == user) return fmt::format("sudo chown -R --reference={0} {0}", word);
  return fmt::format("sudo chown -R {} {}", user, word);
}

constexpr std::string_view kChooseAnother = ", or choose another directory with --data-dir";

/// Explains why the data directory itself cannot be used.
std::unexpected<Error> refuse_directory(const fs::path& directory, int error) {
  std::string message = cannot_use(directory, error);
  const std::optional<Status> status = status_of(AT_FDCWD, directory.c_str());
  if (error == EROFS) {
    return fail(Code::io,
                fmt::format("{}. Mount a writable volume there{}", message, kChooseAnother));
  }
  if (error != EACCES) return fail(Code::io, message);
  if (status && status->st_uid == ::geteuid()) {
    return fail(Code::io, fmt::format("{}. Make it writable with `chmod u+rwx {}`{}", message,
                                      shell_word(directory.native()), kChooseAnother));
  }
  if (status) message += ". It belongs to " + user_name(status->st_uid);
  message += ". Run the command as the directory's owner or with sudo";
  if (status && status->st_uid == 0) {
    message += fmt::format(", or give the directory to {}: {}", user_name(::geteuid()),
                           chown_command(directory, *status, ::geteuid()));
  }
  return fail(Code::io, message);
}

// --- Access checks

/// Fails if a missing data directory lies in a folder that this process cannot write to.
Result<> check_creatable(const fs::path& directory) {
  // A relative path stays relative, because the way to the working directory may be closed.
  fs::path above = ("." / directory).parent_path();
  while (::faccessat(AT_FDCWD, above.c_str(), W_OK, AT_EACCESS) != 0) {
    if (errno == EROFS) return refuse_directory(directory, EROFS);
    if (errno == EACCES) {
      return fail(Code::io, fmt::format("{}. Create it with `sudo install -d -o {} {}`{}",
                                        cannot_use(directory, EACCES), ::geteuid(),
                                        shell_word(directory.native()), kChooseAnother));
    }
    if (errno != ENOENT || !above.has_relative_path()) break;
    above = above.parent_path();
  }
  return {};
}

/// Checks that `user`, whose file system ids this process has, can use a data directory. Links are
/// followed, so a link to a file that only root can read is reported too.
class AccessCheck {
 public:
  /// The entries in `exempt` are not checked.
  explicit AccessCheck(uid_t user, std::set<std::string> exempt = {})
      : user_(user), exempt_(std::move(exempt)) {}

  Result<> run(DIR* directory, const fs::path& path, const Status& status, Names needed) {
    const int parent = ::dirfd(directory);
    if (const int error = access_error(parent, ".", status)) return refuse_directory(path, error);
    if (::faccessat(parent, ".", W_OK, 0) != 0 && errno == EROFS) {
      return refuse_directory(path, EROFS);
    }
    const std::string repair = chown_command(path, status, user_);
    for (const std::string& name : names_in(directory)) {
      if (exempt_.contains(name)) continue;
      const Entry entry{.parent = parent, .name = name, .path = path / name, .repair = repair};
      if (std::ranges::find(needed, name) == needed.end()) {
        warn_if_unreadable(entry);
      } else if (Result<> usable = check(entry, 0); !usable) {
        return usable;
      }
    }
    return {};
  }

 private:
  struct Entry {
    int parent;
    std::string name;
    fs::path path;
    std::string_view repair;  ///< the command that makes the user its owner

    [[nodiscard]] bool is_link() const {
      const std::optional<Status> own = status_of(parent, name.c_str(), AT_SYMLINK_NOFOLLOW);
      return own && S_ISLNK(own->st_mode);
    }
  };

  Result<> check(const Entry& entry, int depth) {
    const char* const name = entry.name.c_str();
    const std::optional<Status> status = status_of(entry.parent, name);
    const int error = status ? access_error(entry.parent, name, *status) : errno;
    if (error == ENOENT && !entry.is_link()) return {};  // a running service has removed it
    if (error != 0 || !status) return fail(Code::io, describe(entry, status, error));
    if (S_ISDIR(status->st_mode)) return check_below(entry, *status, depth + 1);
    // Only warn: most of these files are only read, although the store's lock file is written.
    if (depth > 0 && status->st_uid != user_ && ::faccessat(entry.parent, name, W_OK, 0) != 0) {
      warn(entry, *status, errno);
    }
    return {};
  }

  Result<> check_below(const Entry& entry, const Status& status, int depth) {
    if (depth > kMaxDepth || !visited_.emplace(status.st_dev, status.st_ino).second) return {};
    const Directory directory = open_directory(entry.parent, entry.name.c_str());
    if (!directory && errno == ENOENT) return {};
    if (!directory) return fail(Code::io, cannot_use(entry.path, errno));
    // chown does not follow links, so a linked directory needs a separate command.
    const std::string repair = entry.is_link() && status.st_uid == user_
                                   ? chown_command(entry.path, status, user_)
                                   : std::string(entry.repair);
    for (const std::string& name : names_in(directory.get())) {
      const Entry below{.parent = ::dirfd(directory.get()),
                        .name = name,
                        .path = entry.path / name,
                        .repair = repair};
      VCP_TRY(check(below, depth));
    }
    return {};
  }

  /// Only warns, because an operator's own file must not stop the service. The warning matters
  /// because libpq silently skips a password file that it cannot read.
  void warn_if_unreadable(const Entry& entry) {
    const std::optional<Status> status = status_of(entry.parent, entry.name.c_str());
    if (!status || !S_ISREG(status->st_mode)) return;
    if (const int error = access_error(entry.parent, entry.name.c_str(), *status)) {
      warn(entry, *status, error);
    }
  }

  void warn(const Entry& entry, const Status& status, int error) {
    if (++warnings_ <= kMaxWarnings) spdlog::warn("{}", describe(entry, status, error));
  }

  /// Returns 0 if the user can read the file, or list and change the directory; otherwise errno.
  [[nodiscard]] int access_error(int parent, const char* name, const Status& status) const {
    const bool is_directory = S_ISDIR(status.st_mode);
    const mode_t needed = is_directory ? S_IRWXU : S_IRUSR;
    if (status.st_uid == user_ && (status.st_mode & needed) == needed) return 0;
    if (is_directory && ::faccessat(parent, name, W_OK | X_OK, 0) != 0) return errno;
    const int descriptor = ::openat(parent, name, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (descriptor < 0) return errno;
    ::close(descriptor);
    return 0;
  }

  [[nodiscard]] std::string describe(const Entry& entry, const std::optional<Status>& status,
                                     int error) const {
    std::string problem = cannot_use(entry.path, error);
    if (entry.is_link()) {
      return fmt::format("{}. It is a link to something that {} cannot use", problem,
                         user_name(user_));
    }
    if (!status || error != EACCES) return problem;
    if (status->st_uid == user_) {
      return fmt::format("{}. Its mode is {:04o}. To repair it, run: sudo chmod u+rwX {}", problem,
                         status->st_mode & ALLPERMS, shell_word(fs::absolute(entry.path).native()));
    }
    const bool has_other_names = !S_ISDIR(status->st_mode) && status->st_nlink > 1;
    return fmt::format("{}. It belongs to {}, not to {}{}. To repair it, run: {}", problem,
                       user_name(status->st_uid), user_name(user_),
                       has_other_names ? ", and has other hard links: check those first" : "",
                       entry.repair);
  }

  uid_t user_;
  std::set<std::string> exempt_;
  std::set<std::pair<dev_t, ino_t>> visited_;
  int warnings_ = 0;
};

// --- Acting as the owner

/// Transfers a root-owned file or directory to the owner. A file that is mounted or has several
/// hard links also exists elsewhere, so it is left alone.
bool give_to(const Status& owner, int parent, const char* name) {
  const int descriptor = ::openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (descriptor < 0) return false;
  const std::optional<Status> status = status_of(descriptor, "", AT_EMPTY_PATH);
  const bool is_safe =
      status && status->st_uid == 0 &&
      (S_ISDIR(status->st_mode) ||
       (S_ISREG(status->st_mode) && status->st_nlink == 1 && !is_mount_point(parent, name)));
  const bool given =
      is_safe && ::fchownat(descriptor, "", owner.st_uid, owner.st_gid, AT_EMPTY_PATH) == 0;
  ::close(descriptor);
  return given;
}

/// Transfers the root-owned files at and below `names` to the owner, without following links, and
/// returns how many were changed. AccessCheck reports any files for which this fails.
std::size_t give_all_to(const Status& owner, DIR* directory, const std::vector<std::string>& names,
                        int depth) {
  const int parent = ::dirfd(directory);
  std::size_t given = 0;
  for (const std::string& name : names) {
    const std::optional<Status> status = status_of(parent, name.c_str(), AT_SYMLINK_NOFOLLOW);
    if (!status) continue;
    if (status->st_uid == 0 && give_to(owner, parent, name.c_str())) ++given;
    if (!S_ISDIR(status->st_mode) || depth == kMaxDepth) continue;
    if (const Directory below = open_directory(parent, name.c_str(), O_NOFOLLOW)) {
      given += give_all_to(owner, below.get(), names_in(below.get()), depth + 1);
    }
  }
  return given;
}

/// Sets the file system ids. On failure, changes nothing and returns false. For any user other than
/// root, the kernel suspends root's file privileges.
bool set_file_system_ids(uid_t user, gid_t group) {
  ::setfsuid(user);
  if (static_cast<uid_t>(::setfsuid(user)) != user) return false;  // it returns the previous id
  ::setfsgid(group);
  return true;
}

/// Replaces root's supplementary groups with the owner's, as far as the system allows.
void join_groups_of(const Status& owner) {
  const passwd* const entry = ::getpwuid(owner.st_uid);
  const int result =
      entry != nullptr ? ::initgroups(entry->pw_name, entry->pw_gid) : ::setgroups(0, nullptr);
  if (result != 0) spdlog::debug("root's supplementary groups are kept");
}

/// Regains the capability to read any file. Containers usually lack that capability, so this falls
/// back to the one for reading and writing any file.
Result<> regain_read_capability() {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (::syscall(SYS_capget, &header, sets.data()) == 0) {
    const unsigned reading = sets[0].permitted & (1U << CAP_DAC_READ_SEARCH);
    sets[0].effective |= reading != 0 ? reading : sets[0].permitted & (1U << CAP_DAC_OVERRIDE);
    if (::syscall(SYS_capset, &header, sets.data()) == 0) return {};
  }
  return fail(Code::io, "cannot keep root's privilege to read files: " +
                            std::generic_category().message(errno));
}

/// Fails if another user keeps data in the directory, since root would leave its own files there.
Result<> refuse_data_of_others(DIR* directory, const fs::path& path, Names needed) {
  for (const std::string_view name : needed) {
    const std::optional<Status> status = status_of(::dirfd(directory), std::string(name).c_str());
    if (!status || status->st_uid == 0) continue;
    return fail(Code::io, fmt::format("{} belongs to {}, who could not use the files that root "
                                      "would create: run the command as that user",
                                      (path / name).string(), user_name(status->st_uid)));
  }
  return {};
}

/// Lists the entries that belong to the program, including the temporary names used to create them.
/// The wrong directory may have been given, so nothing else in it may be changed.
std::vector<std::string> own_names(Names needed, Names occasional) {
  std::vector<std::string> names(occasional.begin(), occasional.end());
  for (const std::string_view name : needed) {
    names.emplace_back(name);
    names.push_back(std::string(name) + ".new");
  }
  return names;
}

std::set<std::string> provided_by_root(DIR* directory, Names needed) {
  std::set<std::string> names;
  for (const std::string_view name : needed) {
    if (is_provided_by_root(::dirfd(directory), std::string(name).c_str())) names.emplace(name);
  }
  return names;
}

Result<> enter_as_owner(DIR* directory, const fs::path& path, const Status& owner, Names needed,
                        Names occasional) {
  if (!set_file_system_ids(owner.st_uid, owner.st_gid)) {
    return refuse_data_of_others(directory, path, needed);
  }
  set_file_system_ids(0, 0);
  const std::size_t given = give_all_to(owner, directory, own_names(needed, occasional), 0);
  if (given > 0) {
    spdlog::info("gave {} of root's files in {} to {}", given, path.string(),
                 user_name(owner.st_uid));
  }
  AccessCheck check(owner.st_uid, provided_by_root(directory, needed));
  join_groups_of(owner);
  VCP_CHECK(set_file_system_ids(owner.st_uid, owner.st_gid));
  const Result<> usable = check.run(directory, path, owner, needed);
  return usable ? regain_read_capability() : usable;
}

}  // namespace

Result<> enter_data_dir(const fs::path& directory, Names needed, Names occasional) {
  const Directory opened = open_directory(AT_FDCWD, directory.c_str());
  if (!opened && errno == ENOENT) return check_creatable(directory);
  if (!opened && errno == ENOTDIR) return {};
  if (!opened) return refuse_directory(directory, errno);
  const std::optional<Status> status = status_of(::dirfd(opened.get()), "", AT_EMPTY_PATH);
  if (!status) return refuse_directory(directory, errno);
  if (::geteuid() == 0 && status->st_uid != 0) {
    return enter_as_owner(opened.get(), directory, *status, needed, occasional);
  }
  if (::geteuid() == 0 && (status->st_mode & S_IWGRP) != 0) {  // a service may be in its group
    VCP_TRY(refuse_data_of_others(opened.get(), directory, needed));
  }
  return AccessCheck(::geteuid()).run(opened.get(), directory, *status, needed);
}

}  // namespace vcp::ownership
