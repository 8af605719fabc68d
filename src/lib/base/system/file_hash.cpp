// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/file_hash.hpp"

#include <fcntl.h>

#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp {

Result<Digest> hash_file(const std::filesystem::path& path) {
  constexpr std::size_t kPart = 1 << 20;
  VCP_TRY_ASSIGN(const File file, File::open(path, O_RDONLY));
  Sha256 hash;
  for (std::uint64_t offset = 0;;) {
    VCP_TRY_ASSIGN(const std::string part, file.read_at(offset, kPart));
    if (part.empty()) return hash.finish();
    hash.update(part);
    offset += part.size();
  }
}

}  // namespace vcp
