// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>
#include <vector>

#include "vcp/base/try.hpp"

namespace vcp {
namespace {

std::unexpected<Error> system_failure(int error, std::string_view verb,
                                      const std::filesystem::path& path) {
  Code code = Code::io;
  if (error == ENOSPC || error == EDQUOT || error == EFBIG) code = Code::no_space;
  if (error == ENOENT) code = Code::not_found;
  return fail(code, "cannot " + std::string(verb) + " " + path.string() + ": " +
                        std::generic_category().message(error));
}

}  // namespace

Result<File> File::open(const std::filesystem::path& path, int flags) {
  constexpr mode_t kOwnerOnly = 0600;
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, kOwnerOnly);
  if (descriptor < 0) return system_failure(errno, "open", path);
  return File(path, descriptor);
}

File::File(std::filesystem::path path, int descriptor)
    : path_(std::move(path)), descriptor_(descriptor) {}

File::File(File&& other) noexcept
    : path_(std::move(other.path_)), descriptor_(std::exchange(other.descriptor_, -1)) {}

File& File::operator=(File&& other) noexcept {
  std::swap(path_, other.path_);
  std::swap(descriptor_, other.descriptor_);
  return *this;
}

File::~File() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Result<> File::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure(errno, "write", path_);
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

Result<> File::write_at(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count =
        ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure(errno, "write", path_);
    bytes.remove_prefix(static_cast<std::size_t>(count));
    offset += static_cast<std::uint64_t>(count);
  }
  return {};
}

Result<> File::write_at(std::uint64_t offset, std::span<const std::string_view> parts) {
  std::vector<iovec> vectors;
  vectors.reserve(parts.size());
  for (const std::string_view part : parts) {
    vectors.push_back({.iov_base = const_cast<char*>(part.data()), .iov_len = part.size()});
  }
  const ssize_t count = ::pwritev(descriptor_, vectors.data(), static_cast<int>(vectors.size()),
                                  static_cast<off_t>(offset));
  if (count < 0 && errno != EINTR) return system_failure(errno, "write", path_);
  auto written = static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  for (const std::string_view part : parts) {  // finish after a short write
    const std::size_t done = std::min(written, part.size());
    VCP_TRY(write_at(offset + done, part.substr(done)));
    written -= done;
    offset += part.size();
  }
  return {};
}

/// Reads until `out` is full or the file ends, and returns the number of bytes read.
Result<std::size_t> File::read_up_to(std::uint64_t offset, std::span<char> out) const {
  std::size_t have = 0;
  while (have < out.size()) {
    const ssize_t count = ::pread(descriptor_, out.data() + have, out.size() - have,
                                  static_cast<off_t>(offset + have));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure(errno, "read", path_);
    if (count == 0) break;
    have += static_cast<std::size_t>(count);
  }
  return have;
}

Result<std::string> File::read_at(std::uint64_t offset, std::size_t length) const {
  std::string bytes(length, '\0');
  VCP_TRY_ASSIGN(const auto have, read_up_to(offset, bytes));
  bytes.resize(have);
  return bytes;
}

Result<> File::read_at(std::uint64_t offset, std::span<char> out) const {
  VCP_TRY_ASSIGN(const auto have, read_up_to(offset, out));
  if (have == out.size()) return {};
  return fail(Code::corrupt, path_.string() + " is shorter than expected");
}

Result<std::uint64_t> File::size() const {
  struct stat status;
  if (::fstat(descriptor_, &status) != 0) return system_failure(errno, "inspect", path_);
  return static_cast<std::uint64_t>(status.st_size);
}

Result<> File::punch_hole(std::uint64_t offset, std::uint64_t length) {
  if (::fallocate(descriptor_, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                  static_cast<off_t>(offset), static_cast<off_t>(length)) != 0) {
    return system_failure(errno, "free space in", path_);
  }
  return {};
}

Result<> File::sync() {
  if (::fsync(descriptor_) != 0) return system_failure(errno, "sync", path_);
  return {};
}

Result<bool> File::lock() {
  if (::flock(descriptor_, LOCK_EX | LOCK_NB) == 0) return true;
  if (errno == EWOULDBLOCK) return false;
  return system_failure(errno, "lock", path_);
}

Result<> make_directory(const std::filesystem::path& path) {
  constexpr mode_t kOwnerOnly = 0700;
  if (::mkdir(path.c_str(), kOwnerOnly) == 0) return sync_directory(path / "..");
  if (errno == ENOENT && path.has_parent_path() && path.parent_path() != path) {
    VCP_TRY(make_directory(path.parent_path()));
    return make_directory(path);
  }
  const int error = errno;
  std::error_code unknown;
  if (error == EEXIST && std::filesystem::is_directory(path, unknown)) return {};
  if (unknown == std::errc::permission_denied) return system_failure(EACCES, "enter", path);
  return system_failure(error, "create the directory", path);
}

Result<> sync_directory(const std::filesystem::path& path) {
  VCP_TRY_ASSIGN(File directory, File::open(path, O_RDONLY | O_DIRECTORY));
  return directory.sync();
}

Result<> rename_path(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return system_failure(errno, "rename to", to);
  return {};
}

Result<> rename_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
  VCP_TRY(rename_path(from, to));
  return sync_directory(to.has_parent_path() ? to.parent_path() : ".");
}

Result<std::string> first_line(const std::filesystem::path& path) {
  constexpr std::size_t kMaxLineBytes = 4096;
  const Result<File> file = File::open(path, O_RDONLY);
  if (!file && file.error().code == Code::not_found) return std::string();
  VCP_TRY(file);
  auto text = file->read_at(0, kMaxLineBytes);
  if (text) text->erase(std::min(text->find('\n'), text->size()));
  return text;
}

Result<> replace_file(const std::filesystem::path& path, std::string_view bytes) {
  std::filesystem::path unfinished = path;
  unfinished += ".new";
  VCP_TRY(remove_path(unfinished));
  VCP_TRY_ASSIGN(File fresh, File::open(unfinished, O_WRONLY | O_CREAT | O_EXCL));
  Result<> kept = fresh.write(bytes);
  if (kept) kept = fresh.sync();
  return kept ? rename_durably(unfinished, path) : kept;
}

Result<> remove_path(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return system_failure(error.value(), "remove", path);
  return {};
}

}  // namespace vcp
