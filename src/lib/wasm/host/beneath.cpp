// SPDX-License-Identifier: Apache-2.0
// openat2 is missing before Linux 5.6, in some containers, and under systemd's RestrictSUIDSGID,
// which DynamicUser implies. The fallback never lets the kernel follow a link or a `..`, so each
// step moves to a direct entry of a directory that was reached the same way.
#include "beneath.hpp"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

namespace vcp::wasm {
namespace {

/// The kernel's limit on symlinks followed in one lookup (MAXSYMLINKS).
constexpr int kMaxLinksInLookup = 40;
constexpr int kMaxLookupAttempts = 100;

LookupResult locate_entry(const Descriptor& directory, const std::string& name, int flags = 0) {
  const int found =
      ::openat(directory.get(), name.c_str(), flags | O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (found < 0) return std::unexpected(errno);
  return Descriptor(found);
}

/// A single path lookup. Each step returns 0 or an errno.
class WalkBeneath {
 public:
  WalkBeneath(const Descriptor& top, bool follow) : top_(top), follow_(follow) {}

  LookupResult run(std::string_view path) {
    int error = prepend(path);
    while (error == 0) {
      const std::size_t begin = rest_.find_first_not_of('/');
      if (begin == std::string::npos) return std::move(here_);
      const std::size_t end = std::min(rest_.find('/', begin), rest_.size());
      const std::string name = rest_.substr(begin, end - begin);
      rest_.erase(0, end);
      error = name == "." || name == ".." ? stay_or_ascend(name) : descend(name);
    }
    return std::unexpected(error);
  }

 private:
  [[nodiscard]] const Descriptor& here() const { return here_.get() >= 0 ? here_ : top_; }

  /// Prepends a path, or the target of a link, to the part that is still unresolved.
  int prepend(std::string_view path) {
    if (path.empty()) return ENOENT;
    if (path.size() >= PATH_MAX) return ENAMETOOLONG;
    if (path.starts_with('/')) return EXDEV;
    rest_.insert(0, path);
    return 0;
  }

  int move_to(LookupResult place) {
    if (!place) return place.error();
    here_ = std::move(*place);
    return 0;
  }

  /// Handles `.` and `..`. Ascends by walking down from the top again, because the real parent may
  /// be outside the top if the directory has been moved in the meantime.
  int stay_or_ascend(std::string_view name) {
    int error = move_to(locate_entry(here(), "."));  // both require search permission
    if (error != 0 || name == ".") return error;
    if (names_.empty()) return EXDEV;
    names_.pop_back();
    error = move_to(locate_entry(top_, "."));
    for (const std::string& above : names_) {
      if (error == 0) error = move_to(locate_entry(here(), above, O_DIRECTORY));
    }
    return error;
  }

  int descend(const std::string& name) {
    const bool needs_directory = !rest_.empty();  // true for a trailing slash too
    // O_DIRECTORY triggers automounts.
    LookupResult entry = locate_entry(here(), name, needs_directory ? O_DIRECTORY : 0);
    if (!entry && entry.error() == ENOTDIR) entry = locate_entry(here(), name);
    if (!entry) return entry.error();
    struct stat status{};
    if (::fstat(entry->get(), &status) != 0) return errno;
    if (S_ISLNK(status.st_mode) && (needs_directory || follow_)) return follow_link(*entry);
    if (needs_directory && !S_ISDIR(status.st_mode)) return ENOTDIR;
    names_.push_back(name);
    return move_to(std::move(entry));
  }

  int follow_link(const Descriptor& link) {
    if (++links_ > kMaxLinksInLookup) return ELOOP;
    std::string target(PATH_MAX, '\0');
    const ssize_t size = ::readlinkat(link.get(), "", target.data(), target.size());
    if (size < 0) return errno;
    target.resize(static_cast<std::size_t>(size));
    return prepend(target);
  }

  const Descriptor& top_;
  bool follow_;
  Descriptor here_{-1};             ///< -1 before the first step
  std::vector<std::string> names_;  ///< the path components from `top_` to `here_`
  std::string rest_;
  int links_ = 0;
};

}  // namespace

LookupResult find_beneath(const Descriptor& directory, const std::string& path, bool follow) {
  open_how how{
      .flags = O_PATH | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
  if (!follow) how.flags |= O_NOFOLLOW;
  // The kernel returns EAGAIN if a rename raced with the resolution of a `..`.
  int error = EAGAIN;
  for (int attempt = 0; attempt < kMaxLookupAttempts && error == EAGAIN; ++attempt) {
    const long found = ::syscall(SYS_openat2, directory.get(), path.c_str(), &how, sizeof how);
    if (found >= 0) return Descriptor(static_cast<int>(found));
    error = errno;
  }
  if (error == ENOSYS || error == EPERM) return walk_beneath(directory, path, follow);
  return std::unexpected(error);
}

LookupResult walk_beneath(const Descriptor& directory, const std::string& path, bool follow) {
  return WalkBeneath(directory, follow).run(path);
}

}  // namespace vcp::wasm
