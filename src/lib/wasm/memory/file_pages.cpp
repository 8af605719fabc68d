// SPDX-License-Identifier: Apache-2.0
#include "file_pages.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <map>
#include <span>
#include <utility>

#include "vcp/base/system/mutex.hpp"
#include "vcp/wasm/immutable_file.hpp"
#include "written_pages.hpp"

namespace vcp::wasm {
namespace {

/// A file whose addresses are on record for as long as it is mapped. No other bytes may be given to
/// mremap, which would take the contents of anonymous memory away from their owner.
class ImmutableFile {
 public:
  explicit ImmutableFile(MappedFile mapped) : file(std::move(mapped)) {
    const MutexLock lock(mutex);
    ends[begin_of(file.bytes())] = begin_of(file.bytes()) + file.bytes().size();
  }

  ~ImmutableFile() {
    const MutexLock lock(mutex);
    ends.erase(begin_of(file.bytes()));
  }

  ImmutableFile(const ImmutableFile&) = delete;
  ImmutableFile& operator=(const ImmutableFile&) = delete;

  [[nodiscard]] static bool any_contains(std::string_view bytes) {
    const MutexLock lock(mutex);
    const auto after = ends.upper_bound(begin_of(bytes));
    return after != ends.begin() && begin_of(bytes) + bytes.size() <= std::prev(after)->second;
  }

  const MappedFile file;

 private:
  static std::uintptr_t begin_of(std::string_view bytes) {
    return reinterpret_cast<std::uintptr_t>(bytes.data());
  }

  static inline Mutex mutex;
  static inline std::map<std::uintptr_t, std::uintptr_t> ends
      VCP_GUARDED_BY(mutex);  // by the first address
};

std::size_t offset_in_page(const void* address) {
  return reinterpret_cast<std::uintptr_t>(address) % system_page_bytes();
}

std::span<std::uint8_t> whole_pages_of(std::span<std::uint8_t> range) {
  const std::size_t page = system_page_bytes();
  const std::size_t head = std::min(range.size(), (page - offset_in_page(range.data())) % page);
  return range.subspan(head, (range.size() - head) / page * page);
}

/// Replaces `pages` with a private mapping of the file that is mapped at `source`, which needs no
/// descriptor. The steps that may well fail happen elsewhere, so that they leave no hole.
FilePlacement replace_pages(std::span<std::uint8_t> pages, const char* source) {
  const std::size_t size = pages.size();
  void* const twin =
      mremap(const_cast<char*>(source), size, size, MREMAP_MAYMOVE | MREMAP_DONTUNMAP, nullptr);
  if (twin == MAP_FAILED) return FilePlacement::unchanged;
  if (mprotect(twin, size, PROT_READ | PROT_WRITE) == 0 &&
      mremap(twin, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, pages.data()) != MAP_FAILED) {
    return FilePlacement::done;
  }
  // This does nothing, but fails if a part of the range is not mapped.
  const bool is_intact = msync(pages.data(), size, MS_ASYNC) == 0;
  munmap(twin, size);
  return is_intact ? FilePlacement::unchanged : FilePlacement::lost;
}

}  // namespace

std::shared_ptr<const MappedFile> immutable_file(MappedFile file) {
  const auto owner = std::make_shared<const ImmutableFile>(std::move(file));
  return {owner, &owner->file};
}

FilePlacement map_file_pages(std::uint8_t* target, std::string_view bytes) {
  const std::span<std::uint8_t> pages = whole_pages_of({target, bytes.size()});
  if (offset_in_page(target) != offset_in_page(bytes.data()) || pages.empty() ||
      !ImmutableFile::any_contains(bytes)) {
    return FilePlacement::unchanged;
  }
  const auto head = static_cast<std::size_t>(pages.data() - target);
  const std::size_t tail = head + pages.size();
  const FilePlacement placement = replace_pages(pages, bytes.data() + head);
  if (placement == FilePlacement::done) {
    std::memcpy(target, bytes.data(), head);
    std::memcpy(target + tail, bytes.data() + tail, bytes.size() - tail);
  }
  return placement;
}

void expect_dense_writes(std::uint8_t* target, std::size_t size) {
  const std::span<std::uint8_t> pages = whole_pages_of({target, size});
  madvise(pages.data(), pages.size(), MADV_HUGEPAGE);
}

}  // namespace vcp::wasm
