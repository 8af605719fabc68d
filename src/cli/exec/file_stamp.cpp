// SPDX-License-Identifier: Apache-2.0
#include "file_stamp.hpp"

#include <filesystem>

namespace vcp::cli::exec {
namespace {

FileStamp::Moment to_moment(const timespec& time) {
  // The arithmetic is unsigned, because a file's time can be centuries away.
  const auto count = (static_cast<std::uint64_t>(time.tv_sec) * std::nano::den) +
                     static_cast<std::uint64_t>(time.tv_nsec);
  return FileStamp::Moment(std::chrono::nanoseconds(static_cast<std::int64_t>(count)));
}

FileStamp to_stamp(const struct stat& status) {
  return {.device = status.st_dev,
          .inode = status.st_ino,
          .mode = status.st_mode,
          .size = static_cast<std::uint64_t>(status.st_size),
          .modified = to_moment(status.st_mtim),
          .changed = to_moment(status.st_ctim)};
}

}  // namespace

std::optional<FileStamp> FileStamp::of(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 && ::lstat(path.c_str(), &status) != 0) return {};
  return to_stamp(status);
}

std::optional<FileStamp> FileStamp::of(int descriptor) {
  struct stat status{};
  if (::fstat(descriptor, &status) != 0) return {};
  return to_stamp(status);
}

std::string FileStamp::text() const {
  return std::to_string(device) + ' ' + std::to_string(inode) + ' ' + std::to_string(size) + ' ' +
         std::to_string(modified.time_since_epoch().count()) + ' ' +
         std::to_string(changed.time_since_epoch().count()) + ' ';
}

bool is_link(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_symlink(path, ignored);
}

std::string real_path(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::weakly_canonical(path, ignored);
}

}  // namespace vcp::cli::exec
