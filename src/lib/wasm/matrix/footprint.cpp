// SPDX-License-Identifier: Apache-2.0
#include "footprint.hpp"

#include <cstdint>
#include <cstdlib>
#include <utility>

namespace vcp::wasm::matrix {
namespace {

/// Returns the distance from the first to the last element along an axis. It is below 2^62.
Index extent(const Footprint::Axis& axis) { return (axis.count - 1) * axis.stride; }

/// Divides positions in 32 bits, which is several times faster on older processors.
Index position_remainder(Index dividend, Index divisor) {
  return static_cast<std::uint32_t>(dividend) % static_cast<std::uint32_t>(divisor);
}

}  // namespace

Footprint::Footprint(Index origin, Axis rows, Axis columns)
    : first_(origin), last_(origin), inner_(columns), outer_(rows) {
  for (Axis* axis : {&inner_, &outer_}) {
    (axis->stride < 0 ? first_ : last_) += extent(*axis);
    if (axis->count > 1 && axis->stride == 0) has_separate_lines_ = false;
    *axis = extent(*axis) == 0 ? Axis{1, 1} : Axis{axis->count, std::abs(axis->stride)};
  }
  if (inner_.stride > outer_.stride) std::swap(inner_, outer_);
  if (outer_.count == 1) outer_.stride = extent(inner_) + 1;
  if (extent(inner_) >= outer_.stride) has_separate_lines_ = false;
}

bool Footprint::touches(Index low, Index high) const {
  if (high < first_ || low > last_) return false;
  if (low <= first_) return true;
  // The next position is in the line that contains `low`, or else begins the following line.
  const Index in_line = position_remainder(low - first_, outer_.stride);
  if (in_line > extent(inner_)) return outer_.stride - in_line <= high - low;
  const Index past_element = position_remainder(in_line, inner_.stride);
  return past_element == 0 || inner_.stride - past_element <= high - low;
}

Footprint::Overlap Footprint::overlap(const Footprint& other, Pacer& pacer) const {
  if (other.last_ < first_ || other.first_ > last_) return Overlap::no;
  // A contiguous line is tested in one step.
  const Index run = other.inner_.stride == 1 ? other.inner_.count : 1;
  for (Index line = 0; line < other.outer_.count; ++line) {
    for (Index i = 0; i < other.inner_.count; i += run) {
      const Index low = other.first_ + line * other.outer_.stride + i * other.inner_.stride;
      if (touches(low, low + run - 1)) return Overlap::yes;
      if (!pacer.advance(1)) return Overlap::stopped;
    }
  }
  return Overlap::no;
}

}  // namespace vcp::wasm::matrix
