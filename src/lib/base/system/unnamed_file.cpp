// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/unnamed_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>

#include "vcp/base/try.hpp"

namespace vcp {

Result<File> create_unnamed_file(const std::filesystem::path& directory) {
  if (auto file = File::open(directory, O_RDWR | O_TMPFILE)) return file;
  // Some file systems, such as NFS, need a name at first. A kill can then leave an empty file.
  static std::atomic<std::uint64_t> created = 0;
  const auto now = std::chrono::steady_clock::now().time_since_epoch().count();
  const std::filesystem::path path =
      directory / (".written-" + std::to_string(::getpid()) + "-" + std::to_string(++created) +
                   "-" + std::to_string(now));
  VCP_TRY_ASSIGN(auto file, File::open(path, O_RDWR | O_CREAT | O_EXCL));
  ::unlink(path.c_str());
  return file;
}

}  // namespace vcp
