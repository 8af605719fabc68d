// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/checkpoints.hpp"

namespace vcp::wasm {

Result<ByteSource> open_state(const std::filesystem::path& path, std::uint64_t offset) {
  VCP_TRY_ASSIGN(auto opened, File::open(path, O_RDONLY));
  VCP_TRY_ASSIGN(const std::uint64_t whole, opened.size());
  const std::uint64_t size = whole - std::min(offset, whole);
  const auto file = std::make_shared<const File>(std::move(opened));
  const auto read = [file, offset, size](std::uint64_t at,
                                         std::span<char> out) -> Result<std::size_t> {
    out = out.first(std::min<std::uint64_t>(out.size(), size - std::min(at, size)));
    VCP_TRY(file->read_at(offset + at, out));
    return out.size();
  };
  return ByteSource{.size = size, .read = read};
}

}  // namespace vcp::wasm
