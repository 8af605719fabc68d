// SPDX-License-Identifier: Apache-2.0
#include "memory_image.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstring>

#include "vcp/wasm/reader.hpp"
#include "written_pages.hpp"

namespace vcp::wasm {
namespace {

/// A smaller image is copied about as quickly as it is mapped, and is not worth a descriptor.
constexpr std::size_t kMinMappedBytes = std::size_t{1} << 20;

/// The gaps of a mapped image take up memory once they are read, so a sparse image is copied.
constexpr std::size_t kMaxSparseness = 8;

/// The memory above the image that is restored with it. A program's heap begins there.
constexpr std::size_t kRestoredHeapBytes = std::size_t{1} << 20;

// These bound the time that restoring takes, and the memory that an unused slot holds on to.
constexpr std::size_t kMaxRestoredBytes = std::size_t{256} << 20;
constexpr std::size_t kMaxWrittenBytes = std::size_t{8} << 20;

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
  void* contents = mmap(nullptr, size(), PROT_READ, MAP_SHARED, file.get(), 0);
  if (contents == MAP_FAILED) return false;
  contents_ = {static_cast<std::uint8_t*>(contents), Unmap{size()}};
  static std::atomic<std::uint64_t> last_id = 0;
  id_ = ++last_id;
  file_ = std::move(file);
  return true;
}

void MemoryImage::Unmap::operator()(std::uint8_t* start) const { munmap(start, bytes); }

bool MemoryImage::place(std::uint8_t* base) const {
  for (const auto& [address, bytes] : copied_) {
    bytes.copy(reinterpret_cast<char*>(base) + address, bytes.size());
  }
  return !is_mapped() || mmap(base + begin_, size(), PROT_READ | PROT_WRITE,
                              MAP_PRIVATE | MAP_FIXED, file_.get(), 0) != MAP_FAILED;
}

std::size_t MemoryImage::restore(std::span<std::uint8_t> memory) const {
  const std::size_t bytes = std::min(memory.size(), end_ + kRestoredHeapBytes);
  if (!is_mapped() || bytes > kMaxRestoredBytes) return 0;
  const auto runs = written_pages(memory.first(bytes));
  if (!runs) return 0;
  std::size_t written = 0;
  for (const std::span<std::uint8_t> run : *runs) written += run.size();
  if (written > kMaxWrittenBytes) return 0;
  for (const std::span<std::uint8_t> run : *runs) {
    copy_into(run, static_cast<std::size_t>(run.data() - memory.data()));
  }
  return bytes;
}

/// Gives the part of a memory that begins at `address` its initial contents.
void MemoryImage::copy_into(std::span<std::uint8_t> part, std::size_t address) const {
  const std::size_t from = std::max(address, begin_);
  const std::size_t to = std::min(address + part.size(), end_);
  if (to != from + part.size()) std::memset(part.data(), 0, part.size());
  if (from < to) std::memcpy(&part[from - address], contents_.get() + (from - begin_), to - from);
}

}  // namespace vcp::wasm
