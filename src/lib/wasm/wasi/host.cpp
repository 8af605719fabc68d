// SPDX-License-Identifier: Apache-2.0
#include "host.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

#include "files/file_tree.hpp"

namespace vcp::wasm {

std::uint64_t FileNumbers::of(dev_t device, ino_t inode) {
  const std::pair file(device, inode);
  if (numbers_.size() == kMaxNumbers && !numbers_.contains(file)) return 0;
  return numbers_.try_emplace(file, numbers_.size() + 1).first->second;
}

namespace wasi {

FileType file_type(mode_t mode) {
  if (S_ISREG(mode)) return FileType::regular;
  if (S_ISDIR(mode)) return FileType::directory;
  return S_ISLNK(mode) ? FileType::link : FileType::unknown;
}

FileStat file_state(Call& call, const struct stat& status) {
  constexpr uint64_t kDevice = 1;  // the standard streams are on device 0
  return {.device = kDevice,
          .inode = call.wasi.file_numbers.of(status.st_dev, status.st_ino),
          .type = std::to_underlying(file_type(status.st_mode)),
          .size = S_ISREG(status.st_mode) ? static_cast<uint64_t>(status.st_size) : 0};
}

uint64_t size_of(const OpenFile& file) {
  if (const auto* node = std::get_if<TreeNodePtr>(&file.location)) return (*node)->size();
  struct stat status{};
  const int host = std::get<Descriptor>(file.location).get();
  return fstat(host, &status) == 0 ? static_cast<uint64_t>(status.st_size) : 0;
}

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

std::string path_of(const Descriptor& host) {
  return "/proc/self/fd/" + std::to_string(host.get());
}

}  // namespace wasi
}  // namespace vcp::wasm
