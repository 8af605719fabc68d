// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include "configuration.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Exceptions are objects in a heap of Wasmtime's; so much of them a call may hold.
inline constexpr std::size_t kMostExceptionBytes = std::size_t{1} << 20;

/// The one memory of a running call: where it is, how far it may grow, and whether it was refused.
/// `base` and `size` change when it grows.
struct MemoryUse {
  bool has_memory = true;  ///< the program does; what else Wasmtime asks for is for exceptions
  std::uint64_t limit_bytes = 0;
  std::uint8_t* base = nullptr;
  std::size_t size = 0;
  bool over_limit = false;         ///< the program asked for more than its limit
  bool host_failed = false;        ///< the system did not give what is within the limit
  bool over_exceptions = false;    ///< exceptions took more than they may
  const void* programs = nullptr;  ///< which of Wasmtime's memories is the program's

  /// Makes memories that this thread creates report to `use` until the end of the scope: the C API
  /// does not tell a memory creator for which store it works.
  class Scope {
   public:
    explicit Scope(MemoryUse& use);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
  };
};

/// Gives Wasmtime its linear memories, in place of its own allocator, because a host learns of a
/// `memory.grow` that failed only here. In the reserved layout it keeps address ranges for the next
/// call: a reservation costs more than clearing what was touched. Any thread.
class MemoryPool {
 public:
  explicit MemoryPool(MemoryLayout layout) : layout_(layout) {}
  ~MemoryPool();
  MemoryPool(const MemoryPool&) = delete;
  MemoryPool& operator=(const MemoryPool&) = delete;

  /// Makes `config` take its memories from here; the pool must outlive the engine.
  void install(wasm_config_t& config);

  /// A range of reserved addresses; the first `accessible` bytes can be used.
  struct Slot {
    std::uint8_t* base = nullptr;
    std::size_t accessible = 0;
  };

  /// A slot of which exactly `bytes` are accessible, all zero; null if the system has none.
  [[nodiscard]] Slot acquire(std::size_t bytes);
  void release(Slot slot);

  /// Makes `bytes` accessible, which moves a compact slot. Returns whether the system agreed.
  [[nodiscard]] bool grow(Slot& slot, std::size_t bytes) const;

  [[nodiscard]] MemoryLayout layout() const { return layout_; }

 private:
  MemoryLayout layout_;
  std::mutex mutex_;
  std::vector<Slot> free_;
};

}  // namespace vcp::wasm
