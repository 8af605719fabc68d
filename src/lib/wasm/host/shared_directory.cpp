// SPDX-License-Identifier: Apache-2.0
#include "shared_directory.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <system_error>
#include <utility>

#include "beneath.hpp"
#include "vcp/base/try.hpp"
#include "wasi/shared_file.hpp"

namespace vcp::wasm {
namespace wasi {
namespace {

/// Returns the WASI type for `mode`; `unknown` for types that programs cannot open.
FileType file_type(mode_t mode) {
  if (S_ISREG(mode)) return FileType::regular;
  if (S_ISDIR(mode)) return FileType::directory;
  return S_ISLNK(mode) ? FileType::link : FileType::unknown;
}

/// Returns the entry's type. Falls back to fstatat on file systems that do not fill in `d_type`.
FileType type_of(DIR& stream, const dirent& entry) {
  struct stat status{};
  if (entry.d_type == DT_UNKNOWN &&
      fstatat(dirfd(&stream), entry.d_name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
    return file_type(status.st_mode);
  }
  return file_type(DTTOIF(entry.d_type));
}

FileStat file_state(Call& call, const struct stat& status) {
  constexpr uint64_t kDevice = 1;  // the standard streams are on device 0
  return {.device = kDevice,
          .inode = call.wasi.file_numbers.of(status.st_dev, status.st_ino),
          .type = std::to_underlying(file_type(status.st_mode)),
          .size = S_ISREG(status.st_mode) ? static_cast<uint64_t>(status.st_size) : 0};
}

/// Translates a host `errno` to a WASI error. Also stops the call if it indicates a host failure.
Errno host_error(Call& call, int error) {
  switch (error) {
    case EACCES:
    case EPERM:
      return Errno::access_denied;
    case EINVAL:
      return Errno::invalid;
    case ELOOP:
      return Errno::too_many_links;
    case ENAMETOOLONG:
      return Errno::name_too_long;
    case ENOENT:
      return Errno::no_such_file;
    case ENOTDIR:
      return Errno::not_a_directory;
    case EXDEV:  // the path escapes the directory
      return Errno::not_capable;
    case EIO:
    case EMFILE:
    case ENFILE:
    case ENOMEM:
      call.stop(RunStatus::node_error,
                "this machine cannot read a file: " + std::generic_category().message(error));
      [[fallthrough]];
    default:
      return Errno::input_output;
  }
}

/// Returns a path through which `host` can be reopened.
std::string path_of(const Descriptor& host) {
  return "/proc/self/fd/" + std::to_string(host.get());
}

/// A file that is open for reading, or a directory that is open with O_PATH.
class LinuxFile final : public SharedFile {
 public:
  explicit LinuxFile(Descriptor host) : host_(std::move(host)) {}

  Found<FileStat> state(Call& call) const override {
    struct stat status{};
    if (fstat(host_.get(), &status) != 0) return std::unexpected(host_error(call, errno));
    return file_state(call, status);
  }

  [[nodiscard]] uint64_t size() const override {
    struct stat status{};
    return fstat(host_.get(), &status) == 0 ? static_cast<uint64_t>(status.st_size) : 0;
  }

  Found<uint32_t> read(Call& call, uint64_t offset, std::span<char> out) const override {
    const ssize_t count = pread(host_.get(), out.data(), out.size(), static_cast<off_t>(offset));
    if (count < 0) return std::unexpected(host_error(call, errno));
    return static_cast<uint32_t>(count);
  }

  /// Sorts the entries by name, because the native order differs between machines.
  Errno list(Call& call, Entries& entries) const override {
    struct stat status{};
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(opendir(path_of(host_).c_str()), closedir);
    if (stream == nullptr || fstat(host_.get(), &status) != 0) return host_error(call, errno);
    while (!call.stopped()) {
      errno = 0;
      const dirent* entry = readdir(stream.get());
      if (entry == nullptr && errno != 0) return host_error(call, errno);
      if (entry == nullptr) break;
      const Errno error = entries.add({entry->d_name, entry->d_ino, type_of(*stream, *entry)});
      if (error != Errno::success) return error;
    }
    std::ranges::sort(entries.all, {}, &Entry::name);
    for (Entry& entry : entries.all) {
      entry.inode = call.wasi.file_numbers.of(status.st_dev, entry.inode);
    }
    return Errno::success;
  }

  Found<FileStat> state_of(Call& call, const PathArgument& path) const override {
    VCP_TRY_ASSIGN(const Resolved found, resolve(call, path));
    return file_state(call, found.status);
  }

  /// Opens a regular file or a directory. Fails for any other type.
  Found<ProgramDescriptor> open(Call& call, const PathArgument& path,
                                bool only_directory) const override {
    VCP_TRY_ASSIGN(Resolved found, resolve(call, path));
    const FileType type = file_type(found.status.st_mode);
    if (type == FileType::directory) {
      return OpenDirectory{.location = std::make_shared<const LinuxFile>(std::move(found.host))};
    }
    if (only_directory) return std::unexpected(Errno::not_a_directory);
    if (type == FileType::link) return std::unexpected(Errno::too_many_links);
    if (type == FileType::unknown) return std::unexpected(Errno::not_capable);
    // Without O_NONBLOCK, open would block while another process holds a lease on the file.
    Descriptor host(::open(path_of(found.host).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (host.get() < 0) return std::unexpected(host_error(call, errno));
    return OpenFile{.location = std::make_shared<const LinuxFile>(std::move(host))};
  }

  /// Reads a link only if its target is inside the directory. Other targets would leak information
  /// about the host.
  Found<std::string> link_target(Call& call, const PathArgument& path) const override {
    VCP_TRY_ASSIGN(const Resolved link, resolve(call, path));
    if (!S_ISLNK(link.status.st_mode)) return std::unexpected(Errno::invalid);
    if (!resolve(call, {kFollowLinks, path.pointer, path.size})) {
      return std::unexpected(Errno::not_capable);
    }
    std::string target(PATH_MAX, '\0');
    const ssize_t length = readlinkat(link.host.get(), "", target.data(), target.size());
    if (length < 0) return std::unexpected(host_error(call, errno));
    target.resize(static_cast<std::size_t>(length));
    return target;
  }

 private:
  /// The descriptor is opened with O_PATH, which has no side effects on a device or a pipe.
  struct Resolved {
    Descriptor host;
    struct stat status{};
  };

  Found<Resolved> resolve(Call& call, const PathArgument& argument) const {
    VCP_TRY_ASSIGN(const auto path, load_path(call, argument.pointer, argument.size));
    LookupResult host = find_beneath(host_, path, (argument.lookup & kFollowLinks) != 0);
    if (!host) return std::unexpected(host_error(call, host.error()));
    Resolved found{std::move(*host)};
    if (fstat(found.host.get(), &found.status) != 0)
      return std::unexpected(host_error(call, errno));
    return found;
  }

  Descriptor host_;
};

}  // namespace
}  // namespace wasi

std::uint64_t FileNumbers::of(std::uint64_t device, std::uint64_t inode) {
  const std::pair file(device, inode);
  if (numbers_.size() == kMaxNumbers && !numbers_.contains(file)) return 0;
  return numbers_.try_emplace(file, numbers_.size() + 1).first->second;
}

void open_shared_directories(Call& call) {
  for (const Directory& directory : call.invocation.directories) {
    Descriptor host(::open(directory.path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (host.get() < 0) {
      return call.stop(RunStatus::node_error,
                       fmt::format("this machine cannot open the directory for {}: {}",
                                   directory.name, std::generic_category().message(errno)));
    }
    call.wasi.descriptors.emplace_back(
        OpenDirectory{.location = std::make_shared<const wasi::LinuxFile>(std::move(host)),
                      .name = directory.name});
  }
}

}  // namespace vcp::wasm
