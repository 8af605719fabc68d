// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>

#include "r1cs/network.hpp"

namespace vcp::wasm2r1cs {

/// An allocator that counts its live allocations against a network's memory limit.
template <class T>
class CountingAllocator {
 public:
  using value_type = T;

  explicit CountingAllocator(Network& network) : network_(&network) {}
  template <class Other>
  explicit(false) CountingAllocator(const CountingAllocator<Other>& other)
      : network_(&other.network()) {}  // NOLINT

  T* allocate(std::size_t count) {
    network_->count_bytes(count * sizeof(T));
    return std::allocator<T>().allocate(count);
  }
  void deallocate(T* begin, std::size_t count) {
    std::allocator<T>().deallocate(begin, count);
    network_->release_bytes(count * sizeof(T));
  }

  [[nodiscard]] Network& network() const { return *network_; }
  friend bool operator==(const CountingAllocator&, const CountingAllocator&) = default;

 private:
  Network* network_;
};

}  // namespace vcp::wasm2r1cs
