// SPDX-License-Identifier: Apache-2.0
#include "memory_image.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

#include "vcp/wasm/reader.hpp"

namespace vcp::wasm {
namespace {

/// A smaller image is copied about as quickly as it is mapped, and is not worth a descriptor.
constexpr std::size_t kMinMappedBytes = std::size_t{1} << 20;

/// The gaps of a mapped image take up memory once they are read, so a sparse image is copied.
constexpr std::size_t kMaxSparseness = 8;

}  // namespace

MemoryImage::MemoryImage(std::span<const MemoryPiece> pieces, MemoryLayout layout) {
  std::size_t bytes = 0;
  begin_ = SIZE_MAX;
  for (const MemoryPiece& piece : pieces) {
    bytes += piece.bytes.size();
    begin_ = std::min<std::size_t>(begin_, piece.address / kPageBytes * kPageBytes);
    const std::size_t pages = (piece.address + piece.bytes.size() + kPageBytes - 1) / kPageBytes;
    end_ = std::max<std::size_t>(end_, pages * kPageBytes);
  }
  // A compact memory must be a single mapping, because it moves when it grows.
  const bool is_worth_mapping = layout == MemoryLayout::reserved && bytes >= kMinMappedBytes &&
                                size() <= kMaxSparseness * bytes;
  if (is_worth_mapping && write_file(pieces)) return;
  begin_ = 0;
  end_ = bytes;
  for (const MemoryPiece& piece : pieces) copied_.emplace_back(piece.address, piece.bytes);
}

/// Returns false if the file cannot be written, as under a low limit on descriptors or file size.
bool MemoryImage::write_file(std::span<const MemoryPiece> pieces) {
  Descriptor file(memfd_create("vcp-memory-image", MFD_CLOEXEC));
  if (file.get() < 0 || ftruncate(file.get(), static_cast<off_t>(size())) != 0) return false;
  for (const auto& [address, bytes] : pieces) {
    const ssize_t written =
        pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(address - begin_));
    if (std::cmp_not_equal(written, bytes.size())) return false;
  }
  file_ = std::move(file);
  return true;
}

bool MemoryImage::place(std::uint8_t* base) const {
  for (const auto& [address, bytes] : copied_) {
    bytes.copy(reinterpret_cast<char*>(base) + address, bytes.size());
  }
  return !is_mapped() || mmap(base + begin_, size(), PROT_READ | PROT_WRITE,
                              MAP_PRIVATE | MAP_FIXED, file_.get(), 0) != MAP_FAILED;
}

bool MemoryImage::remove(std::uint8_t* base) const {
  return !is_mapped() || mmap(base + begin_, size(), PROT_READ | PROT_WRITE,
                              MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS, -1, 0) != MAP_FAILED;
}

}  // namespace vcp::wasm
