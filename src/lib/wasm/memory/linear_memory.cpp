// SPDX-License-Identifier: Apache-2.0
#include "linear_memory.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "compile/configuration.hpp"
#include "vcp/base/check.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kSlotBytes = reserved_bytes_per_memory(MemoryLayout::reserved);
constexpr std::size_t kMaxFreeSlots = 64;

/// The part of a free slot that stays accessible, to speed up the next call of a small module. Kept
/// small because accessible pages count against the commit limit when overcommit is disabled.
constexpr std::size_t kKeptBytes = std::size_t{1} << 20;

/// Memory left free for the rest of a memory-limited process, which could not survive a failed
/// allocation.
constexpr std::size_t kHeadroomBytes = std::size_t{32} << 20;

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
    pool->release(slot, image);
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
  const MemoryPool::Slot slot = pool->acquire(minimum);
  auto memory =
      slot.base == nullptr ? nullptr : std::make_unique<LinearMemory>(pool, current_use, slot);
  // The exception heap begins empty, so only the program's memory can take the image.
  VCP_CHECK(current_use->size == 0);
  if (memory != nullptr && minimum > 0) memory->image = current_use->image;
  if (memory == nullptr || (memory->image != nullptr && !memory->image->place(slot.base))) {
    current_use->host_failed = true;
    return wasmtime_error_new("the system cannot provide memory");
  }
  // The engine creates the program's memory after the exception heap, and before any code runs.
  if (current_use->image != nullptr) current_use->program_memory = memory.get();
  memory->publish();
  *out = {memory.release(), get_memory, grow_memory, delete_memory};
  return nullptr;
}

}  // namespace

MemoryUse::Scope::Scope(MemoryUse& use) {
  VCP_CHECK(current_use == nullptr);
  current_use = &use;
}

MemoryUse::Scope::~Scope() { current_use = nullptr; }

MemoryPool::~MemoryPool() {
  for (const Slot& slot : free_) munmap(slot.base, kSlotBytes);
}

void MemoryPool::install(wasm_config_t& config) {
  wasmtime_memory_creator_t creator{this, new_memory, nullptr};
  wasmtime_config_host_memory_creator_set(&config, &creator);
}

MemoryPool::Slot MemoryPool::acquire(std::size_t bytes) {
  Slot slot;
  if (layout_ == MemoryLayout::compact) return grow(slot, bytes) ? slot : Slot{};
  {
    const std::lock_guard lock(mutex_);
    if (!free_.empty()) {
      slot = free_.back();
      free_.pop_back();
    }
  }
  if (slot.base == nullptr) {
    void* base = mmap(nullptr, kSlotBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (base == MAP_FAILED) return {};
    slot.base = static_cast<std::uint8_t*>(base);
  }
  if (resize_reserved(slot, bytes)) return slot;
  munmap(slot.base, kSlotBytes);
  return {};
}

void MemoryPool::release(Slot slot, const MemoryImage* image) {
  if (layout_ == MemoryLayout::compact) {
    munmap(slot.base, mapped_bytes(slot.accessible));
    return;
  }
  const bool cleared =
      (image == nullptr || image->remove(slot.base)) &&
      (slot.accessible == 0 || madvise(slot.base, slot.accessible, MADV_DONTNEED) == 0);
  if (cleared && resize_reserved(slot, std::min(slot.accessible, kKeptBytes))) {
    const std::lock_guard lock(mutex_);
    if (free_.size() < kMaxFreeSlots) {
      free_.push_back(slot);
      return;
    }
  }
  munmap(slot.base, kSlotBytes);
}

bool MemoryPool::grow(Slot& slot, std::size_t bytes) const {
  const auto spare = spare_memory_bytes();
  if (spare && *spare < bytes - slot.accessible + kHeadroomBytes) return false;
  return layout_ == MemoryLayout::compact ? grow_compact(slot, bytes)
                                          : resize_reserved(slot, bytes);
}

}  // namespace vcp::wasm
