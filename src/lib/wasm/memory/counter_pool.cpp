// SPDX-License-Identifier: Apache-2.0
#include "counter_pool.hpp"

#include <sys/mman.h>

#include <cerrno>
#include <new>
#include <system_error>

#include "vcp/base/check.hpp"

namespace vcp::wasm {
namespace {

/// Each call in progress has a thread, and there are never nearly this many.
constexpr std::size_t kMaxCounters = 8'192;
constexpr std::size_t kCountersBytes = kMaxCounters * sizeof(Counters);

}  // namespace

CounterPool::CounterPool(MemoryLayout layout)
    : reserved_bytes_(kCountersBytes + reserved_bytes_per_memory(layout)),
      reservation_(mmap(nullptr, reserved_bytes_, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) {
  if (reservation_ == MAP_FAILED ||
      mprotect(reservation_, kCountersBytes, PROT_READ | PROT_WRITE) != 0) {
    throw std::system_error(errno, std::generic_category(), "cannot reserve the gas counters");
  }
}

CounterPool::~CounterPool() { munmap(reservation_, reserved_bytes_); }

CounterPool::Pointer CounterPool::acquire() {
  const MutexLock lock(mutex_);
  if (free_.empty()) {
    VCP_CHECK(used_ < kMaxCounters);
    free_.push_back(static_cast<Counters*>(reservation_) + used_++);
  }
  Pointer counters(new (free_.back()) Counters, Release{this});
  free_.pop_back();
  return counters;
}

void CounterPool::Release::operator()(Counters* counters) const {
  const MutexLock lock(pool->mutex_);
  pool->free_.push_back(counters);
}

}  // namespace vcp::wasm
