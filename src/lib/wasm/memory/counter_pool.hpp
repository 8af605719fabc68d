// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "compile/configuration.hpp"
#include "rewrite/counters.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::wasm {

/// Allocates the Counters of calls. Thread-safe.
///
/// Wasmtime takes counters for a memory like any other. It assumes that a full reservation follows
/// them, and aborts if a faulting address seems to lie in two memories of one call. All counters
/// therefore stand at the start of one reservation that holds nothing else.
class CounterPool {
  struct Release {
    CounterPool* pool;
    void operator()(Counters* counters) const;
  };

 public:
  using Pointer = std::unique_ptr<Counters, Release>;

  /// Throws std::system_error if the addresses cannot be reserved.
  explicit CounterPool(MemoryLayout layout);
  ~CounterPool();
  CounterPool(const CounterPool&) = delete;
  CounterPool& operator=(const CounterPool&) = delete;

  /// Returns counters that are all zero. The pool must outlive them.
  [[nodiscard]] Pointer acquire();

 private:
  std::size_t reserved_bytes_;
  void* reservation_;
  Mutex mutex_;
  std::size_t used_ VCP_GUARDED_BY(mutex_) = 0;
  std::vector<void*> free_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::wasm
