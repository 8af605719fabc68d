// SPDX-License-Identifier: Apache-2.0
#include "symbolic/range.hpp"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <random>

#include "r1cs/evaluate.hpp"

namespace vcp::wasm2r1cs {
namespace {

bool holds(const Range& range, Integer value) {
  const Integer offset = (value - range.low()) & (power(range.width()) - 1);
  return offset <= range.span() && (range.is_single() || offset % range.stride() == 0);
}

/// A random range and one of its values. Most are close to where numbers wrap around.
struct RangeSample {
  Range range;
  std::uint64_t value;

  static RangeSample draw(std::mt19937_64& random, unsigned width) {
    const std::array<Integer, 4> edges = {0, 0, power(width - 1), random()};
    const std::array<Integer, 6> strides = {1, 1, 1, 4, 12, power(width - 3)};
    const std::array<Integer, 6> counts = {
        0, 0, 1, random() % 40, random() >> (68 - width), power(width) - random() % 9};
    const Integer stride = strides[random() % strides.size()];
    const Integer count = counts[random() % (stride > 12 ? 4 : counts.size())];
    const Integer low = edges[random() % edges.size()] + random() % 41 - 20;
    const std::array<Integer, 3> steps = {0, count, random() % (count + 1)};
    const Integer value = low + steps[random() % steps.size()] * stride;
    return {Range(low, low + count * stride, stride, width),
            static_cast<std::uint64_t>(value & (power(width) - 1))};
  }
};

void expect_results_in_range(const RangeSample& a, const RangeSample& b) {
  const unsigned width = a.range.width();
  for (auto code = static_cast<unsigned>(Operation::eq);
       code <= static_cast<unsigned>(Operation::rotr); ++code) {
    const Operation operation{static_cast<std::uint8_t>(code)};
    const bool overflows = a.value == power(width - 1) && b.value == power(width) - 1;
    if (operation >= Operation::div_s && operation <= Operation::rem_u &&
        (b.value == 0 || overflows))
      continue;
    const std::uint64_t result = width == 32
                                     ? evaluate(operation, static_cast<std::uint32_t>(a.value),
                                                static_cast<std::uint32_t>(b.value))
                                     : evaluate(operation, a.value, b.value);
    const Range results = result_range(operation, a.range, b.range);
    ASSERT_TRUE(holds(results, result)) << code << " of " << a.value << ", " << b.value;
    for (const Range& known : {results, Range::only(result, results.width())}) {
      ASSERT_TRUE(holds(operand_range(operation, known, Words::constant(b.value, width)), a.value))
          << code << " of " << a.value << ", " << b.value;
    }
  }
}

TEST(Range, HoldsEveryResult) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 20'000 && !HasFailure(); ++i) {
    const unsigned width = i % 2 == 0 ? 32 : 64;
    const RangeSample a = RangeSample::draw(random, width);
    const RangeSample b = RangeSample::draw(random, width);
    ASSERT_TRUE(holds(a.range, a.value));
    expect_results_in_range(a, b);
    const Range either = a.range.unite(b.range);
    EXPECT_TRUE(holds(either, a.value) && holds(either, b.value));
    if (holds(b.range, a.value)) {
      EXPECT_TRUE(holds(a.range.intersect(b.range).value(), a.value));
      EXPECT_TRUE(holds(b.range.intersect(a.range).value(), a.value));
    }
    EXPECT_TRUE(holds(a.range.extend(8, true, width), static_cast<std::int8_t>(a.value)));
    EXPECT_TRUE(holds(a.range.extend(32, true, 64), static_cast<std::int32_t>(a.value)));
    EXPECT_TRUE(holds(a.range.extend(32, false, 64), static_cast<std::uint32_t>(a.value)));
  }
}

TEST(Range, LosesAValueAtItsEndByAWholeStride) {
  EXPECT_EQ(Range(0, 64, 4, 32).intersect(Range::all_but(0, 32)), Range(4, 64, 4, 32));
}

}  // namespace
}  // namespace vcp::wasm2r1cs
