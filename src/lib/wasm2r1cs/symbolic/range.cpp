// SPDX-License-Identifier: Apache-2.0
#include "range.hpp"

#include <algorithm>
#include <utility>

namespace vcp::wasm2r1cs {
namespace {

using Ends = Range::Ends;

Integer absolute(Integer value) { return value < 0 ? -value : value; }

Integer common_divisor(Integer a, Integer b) {
  if (a == 1 || b == 1) return 1;
  while (b != 0) a = std::exchange(b, a % b);
  return absolute(a);
}

/// Shrinks an interval so that both ends have the form `origin + k * stride`. It may become empty.
Ends aligned(Ends ends, Integer origin, Integer stride) {
  if (stride <= 1) return ends;
  const auto excess = [&](Integer value) { return ((value % stride) + stride) % stride; };
  return {ends.low + excess(origin - ends.low), ends.high - excess(ends.high - origin)};
}

/// Returns the greatest power of two that divides all values.
Integer alignment(const Range& range) {
  const Integer bits = range.low() | range.stride() | power(range.width());
  return bits & -bits;
}

/// Returns the smallest number of the form 2^k - 1 that is at least `value`.
Integer ones_up_to(Integer value) { return power(bit_length(value)) - 1; }

Range between(Integer low, Integer high, unsigned width) { return {low, high, 1, width}; }

Range truth(bool is_certain, bool is_impossible) {
  return between(is_certain ? 1 : 0, is_certain || !is_impossible ? 1 : 0, 32);
}

Range compared(Operation operation, const Range& a, const Range& b) {
  if (operation <= Operation::ne) {  // for eqz, b is 0
    const bool same = a.is_single() && a == b;
    const bool apart = !a.intersect(b);
    return operation == Operation::ne ? truth(apart, same) : truth(same, apart);
  }
  const Order order = Order::of(operation);
  const Ends less = (order.is_swapped ? b : a).ends(order.is_signed);
  const Ends more = (order.is_swapped ? a : b).ends(order.is_signed);
  return truth(less.high + order.gap <= more.low, less.low + order.gap > more.high);
}

Range multiplied(const Range& a, const Range& b) {
  const Ends x = a.ends(true);
  const Ends y = b.ends(true);
  if (b.is_single() && absolute(y.low) < power(32)) return a.times(y.low);
  if (std::max({-x.low, x.high, -y.low, y.high}) > power(62)) return Range::all(a.width());
  const auto [low, high] =
      std::ranges::minmax({x.low * y.low, x.low * y.high, x.high * y.low, x.high * y.high});
  return between(low, high, a.width());
}

Range quotient_range(const Range& a, const Range& b, bool is_signed) {
  const Ends x = a.ends(is_signed);
  const Ends y = b.ends(is_signed);
  if (y.low < 0 || y.high == 0) return Range::all(a.width());
  const Integer min = std::max(y.low, Integer{1});
  return between(std::min(x.low / min, x.low / y.high), std::max(x.high / min, x.high / y.high),
                 a.width());
}

Range remainder_range(const Range& a, const Range& b, bool is_signed) {
  const Ends x = a.ends(is_signed);
  const Ends y = b.ends(is_signed);
  const Integer divisor = std::max(absolute(y.low), absolute(y.high));
  // Tighten the bound only for a constant divisor. If it shrank by one with each division, Euclid's
  // algorithm on bytes would look like a loop of 255 iterations.
  const Integer max = b.is_single() && divisor > 0 ? divisor - 1 : divisor;
  return between(std::clamp(x.low, -max, Integer{0}), std::clamp(x.high, Integer{0}, max),
                 a.width());
}

Range shifted_left(const Range& a, unsigned by) {
  return a.times(power(by / 2)).times(power(by - by / 2));
}

Range shifted_right(const Range& a, const Range& b, bool is_signed) {
  const Ends x = a.ends(is_signed);
  if (!b.is_single()) {
    return between(std::min(x.low, Integer{0}), std::max(x.high, Integer{0}), a.width());
  }
  const auto by = static_cast<unsigned>(b.low() % a.width());
  return between(x.low >> by, x.high >> by, a.width());
}

Range masked(const Range& a, const Range& b) {
  const Ends x = a.ends();
  const Integer step = std::max(alignment(a), alignment(b));
  if (b.is_single()) {
    // The mask is monotonic if it keeps all the bits that vary, except for some of the lowest.
    const Integer mask = b.low();
    const Integer varying = ones_up_to(x.low ^ x.high);
    if (((mask | (alignment(b) - 1)) & varying) == varying) {
      return {x.low & mask, x.high & mask, step, a.width()};
    }
  }
  return {0, std::min(x.high, b.ends().high), step, a.width()};
}

/// Returns a range that contains the results of both `or` and `xor`.
Range mixed(const Range& a, const Range& b) {
  if (b.ends().high < alignment(a) || a.ends().high < alignment(b)) return a.plus(b);
  const Ends x = a.ends(true);
  const Ends y = b.ends(true);
  const Integer ones = ones_up_to(std::max({x.high, y.high, -x.low - 1, -y.low - 1}));
  return between(x.low < 0 || y.low < 0 ? -ones - 1 : 0, ones, a.width());
}

}  // namespace

Range::Range(Integer low, Integer high, Integer stride, unsigned width)
    : low_(low & (power(width) - 1)), span_(high - low), stride_(stride), width_(width) {
  if (stride_ > 1) span_ -= span_ % stride_;
  if (span_ >= power(width)) {
    stride_ = std::min(stride_ & -stride_, power(width));
    low_ &= stride_ - 1;
    span_ = power(width) - stride_;
  }
  if (span_ == 0) stride_ = 0;
}

Ends Range::ends(bool is_signed) const {
  const Integer min = is_signed ? -power(width_ - 1) : 0;
  const Integer end = min + power(width_);
  const Integer low = low_ < end ? low_ : low_ - power(width_);
  if (low + span_ < end) return {low, low + span_};
  return aligned({min, end - 1}, low_, stride_ & -stride_);
}

std::optional<Range> Range::intersect(const Range& other) const {
  const Integer modulus = power(width_);
  // On the number line, two copies of the other range can overlap this one.
  const auto overlap = [&](Integer begin) {
    const Ends both{std::max(low_, begin), std::min(low_ + span_, begin + other.span_)};
    return aligned(aligned(both, low_, stride_), begin, other.stride_);
  };
  const Integer begin = other.low_ <= low_ ? other.low_ : other.low_ - modulus;
  const Ends first = overlap(begin);
  const Ends second = overlap(begin + modulus);
  const bool has_first = first.low <= first.high;
  const bool has_second = second.low <= second.high;
  if (!has_first && !has_second) return std::nullopt;
  if (has_first != has_second) {
    const Ends one = has_first ? first : second;
    if (other.stride_ >= stride_) return Range(one.low, one.high, other.stride_, width_);
    const Ends own = aligned(one, low_, stride_);
    if (own.low > own.high) return std::nullopt;
    return Range(own.low, own.high, stride_, width_);
  }
  const Ends inner = aligned({first.low, second.high}, low_, stride_);
  if (inner.low > inner.high) return std::nullopt;
  if (inner.high - inner.low <= first.high + modulus - second.low) {
    return Range(inner.low, inner.high, stride_, width_);
  }
  const Integer step = stride_ & -stride_;
  const Ends outer = aligned({second.low, first.high + modulus}, low_, step);
  if (outer.low > outer.high) return std::nullopt;
  return Range(outer.low, outer.high, step, width_);
}

Range Range::unite(const Range& other) const {
  const auto span_with = [&](Integer begin) {
    return std::max(low_ + span_, begin + other.span_) - std::min(low_, begin);
  };
  const Integer modulus = power(width_);
  const Integer begin =
      std::ranges::min({other.low_, other.low_ - modulus, other.low_ + modulus}, {}, span_with);
  const Integer low = std::min(low_, begin);
  const Integer stride = common_divisor(common_divisor(stride_, other.stride_), begin - low_);
  return {low, low + span_with(begin), stride, width_};
}

Range Range::plus(const Range& other) const {
  const Integer low = low_ + other.low_;
  return {low, low + span_ + other.span_, common_divisor(stride_, other.stride_), width_};
}

Range Range::times(Integer factor) const {
  const Integer low = (factor < 0 ? low_ + span_ : low_) * factor;
  return {low, low + span_ * absolute(factor), stride_ * absolute(factor), width_};
}

Range Range::extend(unsigned from, bool is_signed, unsigned width) const {
  const Range kept(low_, low_ + span_, stride_, from);
  const auto [low, high] = kept.ends(is_signed);
  const bool is_whole = ((low - kept.low_) & (power(from) - 1)) == 0 && high - low == kept.span_;
  return {low, high, is_whole ? kept.stride_ & -kept.stride_ : 1, width};
}

Order Order::of(Operation operation) {
  const unsigned index = static_cast<unsigned>(operation) - static_cast<unsigned>(Operation::lt_s);
  return {.is_signed = index % 2 == 0, .is_swapped = index / 2 % 2 == 1, .gap = index < 4 ? 1 : 0};
}

Range result_range(Operation operation, const Range& a, const Range& b) {
  if (operation <= Operation::ge_u) return compared(operation, a, b);
  switch (operation) {
    case Operation::clz:
    case Operation::ctz:
    case Operation::popcnt:
      return between(0, a.width(), a.width());
    case Operation::add:
      return a.plus(b);
    case Operation::subtract:
      return a.plus(b.times(-1));
    case Operation::multiply:
      return a.is_single() ? multiplied(b, a) : multiplied(a, b);
    case Operation::shl:
      if (!b.is_single()) return Range::all(a.width());
      return shifted_left(a, static_cast<unsigned>(b.low() % a.width()));
    case Operation::div_s:
    case Operation::div_u:
      return quotient_range(a, b, operation == Operation::div_s);
    case Operation::rem_s:
    case Operation::rem_u:
      return remainder_range(a, b, operation == Operation::rem_s);
    case Operation::bit_and:
      return a.is_single() ? masked(b, a) : masked(a, b);
    case Operation::bit_or:
    case Operation::bit_xor:
      return mixed(a, b);
    case Operation::shr_s:
    case Operation::shr_u:
      return shifted_right(a, b, operation == Operation::shr_s);
    default:
      return Range::all(a.width());
  }
}

Range operand_range(Operation operation, const Range& result, Word constant) {
  const unsigned width = constant.width;
  if (operation == Operation::bit_and && result == Range::only(0, width)) {
    return between(0, power(width) - 1 - constant.value, width);
  }
  const bool is_shift = operation == Operation::shr_s || operation == Operation::shr_u;
  if (!is_shift && operation != Operation::div_u) return Range::all(width);
  const Integer divisor =
      is_shift ? power(static_cast<unsigned>(constant.value % width)) : Integer{constant.value};
  if (divisor == 0 || divisor > power(32)) return Range::all(width);
  const auto [low, high] = result.ends(operation == Operation::shr_s);
  return between(low * divisor, (high + 1) * divisor - 1, width);
}

}  // namespace vcp::wasm2r1cs
