// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <utility>

#include "matrix.hpp"

namespace vcp::wasm::matrix {

/// Counts work, and asks at intervals whether to stop. Asking reads the clock, which takes as long
/// as a small product does.
class Pacer {
 public:
  /// The work between two checks, in multiply-adds. It takes a few milliseconds at worst: with
  /// subnormal numbers on a processor without FMA.
  static constexpr Index kInterval = 1 << 15;

  /// The work of moving one element, which at worst causes a page fault.
  static constexpr Index kMove = 8;

  explicit Pacer(std::function<bool()> should_stop) : should_stop_(std::move(should_stop)) {}

  /// Records finished work. Returns false if the caller must stop.
  [[nodiscard]] bool advance(Index work) {
    work_ += work;
    if (work_ < kInterval) return true;
    work_ = 0;
    return !should_stop_();
  }

 private:
  std::function<bool()> should_stop_;
  Index work_ = 0;
};

}  // namespace vcp::wasm::matrix
