// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/trusted_folder.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "vcp/base/system/trusted_installation.hpp"
#include "vcp/base/try.hpp"

namespace vcp {

namespace {

/// In a user namespace, all groups from outside appear as this one.
constexpr gid_t kUnmappedGroup = 65534;

/// Returns whether a file has an access control list. Its group's bits may then stand for anyone.
bool has_access_list(const char* path) {
  return ::getxattr(path, "system.posix_acl_access", nullptr, 0) > 0;
}

bool can_write_program(gid_t group) {
  constexpr const char* kProgram = "/proc/self/exe";
  struct stat program{};
  return group != kUnmappedGroup && ::stat(kProgram, &program) == 0 && program.st_gid == group &&
         (program.st_mode & S_IWGRP) != 0 && !has_access_list(kProgram);
}

/// Follows a path step by step, and checks each folder and link on the way.
class TrustedWalk {
 public:
  using Path = std::filesystem::path;

  explicit TrustedWalk(bool creates, bool is_installed = false)
      : creates_(creates), is_installed_(is_installed) {}

  Result<Path> reach(const Path& path) {
    std::error_code error;
    const Path absolute = std::filesystem::absolute(path, error);
    if (error) return unusable(path, error.value());
    VCP_TRY_ASSIGN(Path folder, follow(absolute));
    struct stat status{};
    if (::stat(folder.c_str(), &status) != 0) return unusable(folder, errno);
    if (others_can_write(folder, status)) return writable(folder);
    return folder;
  }

 private:
  static constexpr int kMaxLinks = 40;

  [[nodiscard]] bool others_can_write(const Path& path, const struct stat& status) const {
    if (is_installed_) return is_more_writable_than_program(path, status);
    return (status.st_mode & (S_IWGRP | S_IWOTH)) != 0;
  }

  static std::unexpected<Error> unusable(const Path& path, int error) {
    return fail(error == ENOENT ? Code::not_found : Code::io,
                path.string() + ": " + std::generic_category().message(error));
  }

  static std::unexpected<Error> writable(const Path& path) {
    return fail(Code::forbidden,
                path.string() + " can be written by other users (chmod go-w prevents that)");
  }

  /// Returns whether the user is this one or root, who has another number in a user namespace.
  static bool is_trusted_user(uid_t user) {
    struct stat root{};
    return user == ::geteuid() || user == 0 || (::stat("/", &root) == 0 && user == root.st_uid);
  }

  Result<Path> follow(const Path& absolute) {
    Path reached;
    for (const Path& step : absolute) {
      if (step == "..") reached = reached.parent_path();
      if (step.empty() || step == "." || step == "..") continue;
      const Path next = reached / step;
      struct stat status{};
      if (::lstat(next.c_str(), &status) != 0) {
        const bool is_there = creates_ && (::mkdir(next.c_str(), S_IRWXU) == 0 || errno == EEXIST);
        if (!is_there || ::lstat(next.c_str(), &status) != 0) return unusable(next, errno);
      }
      if (!is_trusted_user(status.st_uid)) {
        return fail(Code::forbidden, next.string() + " belongs to another user");
      }
      if (S_ISLNK(status.st_mode)) {
        std::error_code error;
        const Path target = std::filesystem::read_symlink(next, error);
        if (error || ++links_ > kMaxLinks) return unusable(next, error ? error.value() : ELOOP);
        VCP_TRY_ASSIGN(reached, follow(reached / target));
        continue;
      }
      if (!S_ISDIR(status.st_mode)) return unusable(next, ENOTDIR);
      // In a sticky folder such as /tmp, others cannot replace what belongs to this user.
      if (others_can_write(next, status) && (status.st_mode & S_ISVTX) == 0) {
        return writable(next);
      }
      reached = next;
    }
    return reached;
  }

  bool creates_;
  bool is_installed_;
  int links_ = 0;
};

}  // namespace

Result<std::filesystem::path> open_trusted_folder(const std::filesystem::path& path) {
  return TrustedWalk(/*creates=*/true).reach(path);
}

Result<std::filesystem::path> find_trusted_folder(const std::filesystem::path& path) {
  return TrustedWalk(/*creates=*/false).reach(path);
}

Result<> check_trusted_folder(const std::filesystem::path& path) {
  const auto reached = find_trusted_folder(path);
  if (reached || reached.error().code == Code::not_found) return {};
  return std::unexpected(reached.error());
}

Result<std::filesystem::path> find_installed_folder(const std::filesystem::path& path) {
  return TrustedWalk(/*creates=*/false, /*is_installed=*/true).reach(path);
}

bool is_more_writable_than_program(const std::filesystem::path& path, const struct stat& status) {
  if ((status.st_mode & S_IWOTH) != 0) return true;
  if ((status.st_mode & S_IWGRP) == 0) return false;
  return !can_write_program(status.st_gid) || has_access_list(path.c_str());
}

}  // namespace vcp
