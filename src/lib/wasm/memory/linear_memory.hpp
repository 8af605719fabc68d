// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "compile/configuration.hpp"
#include "memory_image.hpp"
#include "rewrite/counters.hpp"
#include "vcp/base/system/mutex.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// The memory of a running call: its location, its limit, and any allocation failures. `base` and
/// `size` change when it grows.
struct MemoryUse {
  const MemoryImage* image = nullptr;  ///< null if the program has no memory
  Counters* counters = nullptr;        ///< interrupted when the call must not continue
  std::uint64_t limit_bytes = 0;
  std::uint8_t* base = nullptr;
  std::size_t size = 0;
  bool over_limit = false;       ///< the program asked for more than its limit
  bool host_failed = false;      ///< the system refused an allocation within the limit
  bool over_exceptions = false;  ///< the exception heap exceeded its limit
  const void* program_memory =
      nullptr;                  ///< identifies which of Wasmtime's memories is the program's
  std::size_t large_reads = 0;  ///< those for which the memory's mappings may have been changed

  /// Does the work of Call::map_input. Sets `host_failed` if the memory is no longer usable.
  [[nodiscard]] bool map_input(std::uint32_t pointer, std::string_view bytes);

  /// Attributes the memories that this thread creates to `use` until the end of the scope. This is
  /// needed because the C API does not tell a memory creator which store it is allocating for.
  class Scope {
   public:
    explicit Scope(MemoryUse& use);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
  };
};

/// Allocates linear memories in place of Wasmtime's allocator, which is the only way for the host
/// to detect a failed `memory.grow`. In the reserved layout, address ranges are reused between
/// calls, because reserving one costs more than clearing the touched pages. A free range may
/// keep its image for the next call of the same module. Thread-safe.
class MemoryPool {
 public:
  explicit MemoryPool(MemoryLayout layout) : layout_(layout) {}
  ~MemoryPool();
  MemoryPool(const MemoryPool&) = delete;
  MemoryPool& operator=(const MemoryPool&) = delete;

  /// Makes `config` allocate its memories from this pool. The pool must outlive the engine.
  void install(wasm_config_t& config);

  /// A range of reserved addresses; the first `accessible` bytes can be used.
  struct Slot {
    std::uint8_t* base = nullptr;
    std::size_t accessible = 0;
    std::uint64_t image_id = 0;  ///< the image that is mapped in it, or 0
    std::size_t initial = 0;     ///< the size at which its latest memory began
    bool is_recurring = false;   ///< the memory before that one began at the same size
  };

  /// Returns a slot with exactly `bytes` accessible, which hold the image, if any, and otherwise
  /// zeros. On failure its `base` is null.
  [[nodiscard]] Slot acquire(std::size_t bytes, const MemoryImage* image);

  /// Takes a slot back. `image` is the one that was placed in it, if any.
  void release(Slot slot, const MemoryImage* image);

  /// Frees a reserved slot that no other call may get.
  static void destroy(Slot slot);

  /// Makes `bytes` accessible, which may move a compact slot. Returns false on failure.
  [[nodiscard]] bool grow(Slot& slot, std::size_t bytes) const;

  [[nodiscard]] MemoryLayout layout() const { return layout_; }

 private:
  [[nodiscard]] Slot take_free(std::size_t bytes, std::uint64_t image_id);

  MemoryLayout layout_;
  Mutex mutex_;
  std::vector<Slot> free_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::wasm
