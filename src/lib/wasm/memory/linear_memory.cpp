// SPDX-License-Identifier: Apache-2.0
#include "linear_memory.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "compile/configuration.hpp"
#include "file_pages.hpp"
#include "vcp/base/check.hpp"
#include "vcp/wasm/process_limits.hpp"
#include "written_pages.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kSlotBytes = reserved_bytes_per_memory(MemoryLayout::reserved);
constexpr std::size_t kMaxFreeSlots = 64;

/// The part of a free slot that may stay accessible, which suffices for a small program with a
/// stack of 8 MiB. Accessible pages count against the commit limit when overcommit is disabled.
constexpr std::size_t kKeptBytes = std::size_t{10} << 20;

/// A small program's data, the top of its stack and the start of its heap lie within this distance
/// from the end of its initial memory, whether the linker puts the stack or the data first.
constexpr std::size_t kBusyBytes = std::size_t{128} << 10;

/// Memory left free for the rest of a memory-limited process, which could not survive a failed
/// allocation.
constexpr std::size_t kHeadroomBytes = std::size_t{32} << 20;

/// A smaller read is copied, which costs about as much as the loss of its slot.
constexpr std::size_t kMinLargeReadBytes = std::size_t{4} << 20;

/// Each large read can add two mappings, and all calls share the 65,530 that a process may have.
constexpr std::size_t kMaxLargeReads = 64;

thread_local MemoryUse* current_use = nullptr;

/// Changes the accessible size of a reserved slot. Returns false on failure.
bool resize_reserved(MemoryPool::Slot& slot, std::size_t bytes) {
  VCP_CHECK(bytes <= kMemoryReservationBytes);
  const std::size_t from = std::min(slot.accessible, bytes);
  const std::size_t to = std::max(slot.accessible, bytes);
  const int access = bytes > slot.accessible ? PROT_READ | PROT_WRITE : PROT_NONE;
  if (from != to && mprotect(slot.base + from, to - from, access) != 0) return false;
  slot.accessible = bytes;
  return true;
}

/// Zeroes a range of a reserved slot, and frees its pages.
bool discard(const MemoryPool::Slot& slot, std::size_t from, std::size_t to) {
  return from == to || madvise(slot.base + from, to - from, MADV_DONTNEED) == 0;
}

/// Zeroes a reserved slot, which removes its image. Returns false on failure.
bool clear_slot(MemoryPool::Slot& slot) {
  if (std::exchange(slot.image_id, 0) == 0) return discard(slot, 0, slot.accessible);
  return mmap(slot.base, slot.accessible, PROT_READ | PROT_WRITE,
              MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS, -1, 0) != MAP_FAILED;
}

/// Frees the pages of a reserved slot above `bytes`, and makes them inaccessible.
bool shrink_slot(MemoryPool::Slot& slot, std::size_t bytes) {
  return discard(slot, bytes, slot.accessible) && resize_reserved(slot, bytes);
}

/// Removes all that a call has written to a reserved slot. Returns false on failure.
bool reset_slot(MemoryPool::Slot& slot, const MemoryImage* image) {
  // Under a limit on memory, whatever is kept would take room from the next call.
  if (spare_memory_bytes()) return clear_slot(slot) && resize_reserved(slot, 0);
  if (slot.image_id != 0) {
    const std::size_t restored = image->restore({slot.base, slot.accessible});
    if (restored > 0) return shrink_slot(slot, restored);
  } else if (slot.is_recurring && slot.initial <= kKeptBytes) {
    // Overwriting the busy pages is cheaper than freeing them, which interrupts the other cores
    // and costs the next call a page fault for each.
    const std::size_t busy_from = slot.initial - std::min(slot.initial, kBusyBytes);
    std::memset(slot.base + busy_from, 0, slot.initial - busy_from);
    // With the stack first, the C library still touches the first page when it starts.
    const std::size_t idle_from = std::min(busy_from, system_page_bytes());
    std::memset(slot.base, 0, idle_from);
    return discard(slot, idle_from, busy_from) && shrink_slot(slot, slot.initial);
  }
  return clear_slot(slot) && resize_reserved(slot, std::min(slot.initial, kKeptBytes));
}

/// Returns the size to map. Even an empty memory needs an address.
std::size_t mapped_bytes(std::size_t accessible) { return std::max<std::size_t>(accessible, 1); }

/// Maps or enlarges a compact slot. Returns false on failure.
bool grow_compact(MemoryPool::Slot& slot, std::size_t bytes) {
  constexpr int kAnonymous = MAP_PRIVATE | MAP_ANONYMOUS;
  void* base =
      slot.base == nullptr
          ? mmap(nullptr, mapped_bytes(bytes), PROT_READ | PROT_WRITE, kAnonymous, -1, 0)
          : mremap(slot.base, mapped_bytes(slot.accessible), mapped_bytes(bytes), MREMAP_MAYMOVE);
  if (base == MAP_FAILED) return false;
  slot = {.base = static_cast<std::uint8_t*>(base), .accessible = bytes};
  return true;
}

/// A linear memory as Wasmtime sees it: either the program's memory or the exception heap.
struct LinearMemory {
  MemoryPool* pool;
  MemoryUse* use;
  MemoryPool::Slot slot;
  const MemoryImage* image = nullptr;

  ~LinearMemory() {
    if (is_program_memory()) use->base = nullptr, use->size = 0;
    // Discarding a file's pages would bring back the file, and the next call must find zeros.
    if (is_program_memory() && use->large_reads > 0) {
      MemoryPool::destroy(slot);
    } else {
      pool->release(slot, image);
    }
  }

  [[nodiscard]] bool is_program_memory() const { return use->program_memory == this; }

  void publish() const {
    if (!is_program_memory()) return;
    use->base = slot.base;
    use->size = slot.accessible;
  }

  /// Returns true if `bytes` is within this memory's limit. Otherwise records the violation.
  [[nodiscard]] bool check_limit(std::size_t bytes) const {
    if (bytes <= (is_program_memory() ? use->limit_bytes : kMaxExceptionBytes)) return true;
    (is_program_memory() ? use->over_limit : use->over_exceptions) = true;
    if (use->over_exceptions) use->counters->interrupt();
    return false;
  }
};

std::uint8_t* get_memory(void* env, std::size_t* size, std::size_t* capacity) {
  const auto* memory = static_cast<const LinearMemory*>(env);
  *size = memory->slot.accessible;
  *capacity = memory->pool->layout() == MemoryLayout::compact ? *size : kMemoryReservationBytes;
  return memory->slot.base;
}

wasmtime_error_t* grow_memory(void* env, std::size_t new_size) {
  auto* memory = static_cast<LinearMemory*>(env);
  if (!memory->check_limit(new_size))
    return wasmtime_error_new("the task's memory limit is exceeded");
  if (!memory->pool->grow(memory->slot, new_size)) {
    memory->use->host_failed = true;
    memory->use->counters->interrupt();
    return wasmtime_error_new("the system cannot provide more memory");
  }
  memory->publish();
  return nullptr;
}

void delete_memory(void* env) { delete static_cast<LinearMemory*>(env); }

std::uint8_t* get_counters(void* env, std::size_t* size, std::size_t* capacity) {
  *size = *capacity = sizeof(Counters);
  return static_cast<std::uint8_t*>(env);
}

wasmtime_error_t* grow_counters(void*, std::size_t) {
  return wasmtime_error_new("the counters cannot grow");
}

wasmtime_error_t* new_memory(void* env, const wasm_memorytype_t*, std::size_t minimum, std::size_t,
                             std::size_t reserved, std::size_t guard,
                             wasmtime_linear_memory_t* out) {
  auto* pool = static_cast<MemoryPool*>(env);
  VCP_CHECK(current_use != nullptr &&
            reserved + guard == reserved_bytes_per_memory(pool->layout()));
  if (minimum == sizeof(Counters)) {  // Any other memory has whole pages.
    *out = {current_use->counters, get_counters, grow_counters, nullptr};
    return nullptr;
  }
  // The exception heap begins empty, so only the program's memory can take the image.
  VCP_CHECK(current_use->size == 0);
  const MemoryImage* image = minimum > 0 ? current_use->image : nullptr;
  const MemoryPool::Slot slot = pool->acquire(minimum, image);
  if (slot.base == nullptr) {
    current_use->host_failed = true;
    return wasmtime_error_new("the system cannot provide memory");
  }
  auto memory = std::make_unique<LinearMemory>(pool, current_use, slot, image);
  // The engine creates the program's memory after the exception heap, and before any code runs.
  if (current_use->image != nullptr) current_use->program_memory = memory.get();
  memory->publish();
  *out = {memory.release(), get_memory, grow_memory, delete_memory};
  return nullptr;
}

}  // namespace

bool MemoryUse::map_input(std::uint32_t pointer, std::string_view bytes) {
  if (bytes.size() < kMinLargeReadBytes || large_reads == kMaxLargeReads) return false;
  // A compact memory must stay a single mapping. Under a limit on memory, the new mapping would
  // briefly take room from other calls.
  const MemoryPool& pool = *static_cast<const LinearMemory*>(program_memory)->pool;
  if (pool.layout() == MemoryLayout::compact || spare_memory_bytes()) return false;
  ++large_reads;
  const FilePlacement placement = map_file_pages(base + pointer, bytes);
  if (placement == FilePlacement::unchanged) expect_dense_writes(base + pointer, bytes.size());
  if (placement == FilePlacement::lost) host_failed = true;
  return placement == FilePlacement::done;
}

MemoryUse::Scope::Scope(MemoryUse& use) {
  VCP_CHECK(current_use == nullptr);
  current_use = &use;
}

MemoryUse::Scope::~Scope() { current_use = nullptr; }

MemoryPool::~MemoryPool() {
  for (const Slot& slot : free_) destroy(slot);
}

void MemoryPool::destroy(Slot slot) { munmap(slot.base, kSlotBytes); }

void MemoryPool::install(wasm_config_t& config) {
  wasmtime_memory_creator_t creator{this, new_memory, nullptr};
  wasmtime_config_host_memory_creator_set(&config, &creator);
}

MemoryPool::Slot MemoryPool::acquire(std::size_t bytes, const MemoryImage* image) {
  Slot slot;
  if (layout_ == MemoryLayout::compact) {
    // Its image is copied, which cannot fail.
    return grow(slot, bytes) && (image == nullptr || image->place(slot.base)) ? slot : Slot{};
  }
  const std::uint64_t image_id = image == nullptr ? 0 : image->id();
  slot = take_free(bytes, image_id);
  if (slot.base == nullptr) {
    void* base = mmap(nullptr, kSlotBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (base == MAP_FAILED) return {};
    slot.base = static_cast<std::uint8_t*>(base);
  }
  slot.is_recurring = std::exchange(slot.initial, bytes) == bytes;
  const bool has_image = image_id != 0 && slot.image_id == image_id;
  // Pages that were kept for another module are freed, so that they do not accumulate.
  const bool is_suitable = has_image || (slot.image_id == 0 && slot.is_recurring);
  if ((is_suitable || clear_slot(slot)) && resize_reserved(slot, bytes) &&
      (has_image || image == nullptr || image->place(slot.base))) {
    slot.image_id = image_id;
    return slot;
  }
  destroy(slot);
  return {};
}

/// Prefers the latest slot with this image and size, then the latest with this image, and otherwise
/// takes the one that was free the longest.
MemoryPool::Slot MemoryPool::take_free(std::size_t bytes, std::uint64_t image_id) {
  const MutexLock lock(mutex_);
  if (free_.empty()) return {};
  auto after = std::find_if(free_.rbegin(), free_.rend(), [&](const Slot& each) {
    return each.image_id == image_id && each.initial == bytes;
  });
  if (after == free_.rend()) {
    after = std::ranges::find(free_.rbegin(), free_.rend(), image_id, &Slot::image_id);
  }
  const auto found = after == free_.rend() ? free_.begin() : std::prev(after.base());
  const Slot slot = *found;
  free_.erase(found);
  return slot;
}

void MemoryPool::release(Slot slot, const MemoryImage* image) {
  if (layout_ == MemoryLayout::compact) {
    munmap(slot.base, mapped_bytes(slot.accessible));
    return;
  }
  if (reset_slot(slot, image)) {
    const MutexLock lock(mutex_);
    if (free_.size() < kMaxFreeSlots) {
      free_.push_back(slot);
      return;
    }
  }
  destroy(slot);
}

bool MemoryPool::grow(Slot& slot, std::size_t bytes) const {
  const auto spare = spare_memory_bytes();
  if (spare && *spare < bytes - slot.accessible + kHeadroomBytes) return false;
  return layout_ == MemoryLayout::compact ? grow_compact(slot, bytes)
                                          : resize_reserved(slot, bytes);
}

}  // namespace vcp::wasm
