// SPDX-License-Identifier: Apache-2.0
#include "shared_dir.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

constexpr int kMaxLinks = 40;
constexpr mode_t kWritableByOthers = S_IWGRP | S_IWOTH;

std::unexpected<Error> unusable(const fs::path& path, int error) {
  return fail(Code::io,
              "--shared-dir: " + path.string() + ": " + std::generic_category().message(error));
}

std::unexpected<Error> untrusted(const fs::path& path, const std::string& problem) {
  return fail(Code::forbidden, "--shared-dir: " + path.string() + " " + problem +
                                   ", so they could make this node run their machine code");
}

std::unexpected<Error> writable(const fs::path& path) {
  return untrusted(path, "can be written by other users (chmod go-w prevents that)");
}

/// Returns whether the user is this one or root, who has another number in a user namespace.
bool is_trusted_user(uid_t user) {
  struct stat root{};
  return user == ::geteuid() || user == 0 || (::stat("/", &root) == 0 && user == root.st_uid);
}

/// Follows an absolute path step by step, and creates missing folders.
Result<fs::path> follow_trusted(const fs::path& path, int& links) {
  fs::path reached;
  for (const fs::path& step : path) {
    if (step == "..") reached = reached.parent_path();
    if (step.empty() || step == "." || step == "..") continue;
    const fs::path next = reached / step;
    struct stat status{};
    if (::lstat(next.c_str(), &status) != 0) {
      const bool is_there = ::mkdir(next.c_str(), S_IRWXU) == 0 || errno == EEXIST;
      if (!is_there || ::lstat(next.c_str(), &status) != 0) return unusable(next, errno);
    }
    if (!is_trusted_user(status.st_uid)) return untrusted(next, "belongs to another user");
    if (S_ISLNK(status.st_mode)) {
      std::error_code error;
      const fs::path target = fs::read_symlink(next, error);
      if (error || ++links > kMaxLinks) return unusable(next, error ? error.value() : ELOOP);
      VCP_TRY_ASSIGN(reached, follow_trusted(reached / target, links));
      continue;
    }
    if (!S_ISDIR(status.st_mode)) return unusable(next, ENOTDIR);
    // In a sticky folder such as /tmp, others cannot replace what belongs to this user.
    if ((status.st_mode & kWritableByOthers) != 0 && (status.st_mode & S_ISVTX) == 0) {
      return writable(next);
    }
    reached = next;
  }
  return reached;
}

Result<fs::path> open_trusted_folder(const fs::path& path) {
  int links = 0;
  VCP_TRY_ASSIGN(fs::path folder, follow_trusted(path, links));
  struct stat status{};
  if (::stat(folder.c_str(), &status) != 0) return unusable(folder, errno);
  if ((status.st_mode & kWritableByOthers) != 0) return writable(folder);
  return folder;
}

}  // namespace

Result<SharedDir> open_shared_dir(const fs::path& given) {
  std::error_code error;
  const fs::path absolute = fs::absolute(given, error);
  if (error) return unusable(given, error.value());
  VCP_TRY_ASSIGN(const fs::path root, open_trusted_folder(absolute));
  SharedDir shared;
  VCP_TRY_ASSIGN(shared.downloads, open_trusted_folder(root / "downloads"));
  VCP_TRY_ASSIGN(shared.compiled, open_trusted_folder(root / "compiled"));
  return shared;
}

}  // namespace vcp::node
