// SPDX-License-Identifier: Apache-2.0
#include "path_words.hpp"

#include <algorithm>
#include <utility>

namespace vcp::wasm2r1cs {
namespace {

using Origin = Inference::Origin;

/// The largest span that the counter or pointer of a bounded loop is likely to have.
constexpr Integer kSmallSpan = 65'536;

Word single_value(const Range& range) {
  return Words::constant(static_cast<std::uint64_t>(range.low()), range.width());
}

bool is_division(Operation operation) {
  return operation >= Operation::div_s && operation <= Operation::rem_u;
}

}  // namespace

void PathWords::declare_upper_bound(Word input, Integer max) {
  if (infers_) inference_.define(input, {}, Range(0, max, 1, input.width));
}

Word PathWords::define(Word word, std::uint32_t first_new, Origin origin, const Range& range) {
  if (word.known()) return word;
  if (range.is_single()) return single_value(range);
  if (word.unknown >= first_new) inference_.define(word, std::move(origin), range);
  return word;
}

Range PathWords::range(Word word, const Knowledge& known) {
  if (infers_ || word.known()) return inference_.range(word, known);
  return {0, words_.upper_bound(word), 1, word.width};
}

Range PathWords::range_of_sum(Word a, Word b, const Knowledge& known) {
  const auto sum = inference_.combine(a, b, 1);
  const Range apart = range(a, known).plus(range(b, known));
  return sum ? apart.intersect(inference_.range(*sum, known)).value_or(apart) : apart;
}

Word PathWords::settle(Word word, const Knowledge& known) {
  if (!infers_ || word.known()) return word;
  const Range values = range(word, known);
  return values.is_single() ? single_value(values) : word;
}

Word PathWords::apply(Operation operation, Word a, Word b, const Knowledge& known,
                      std::vector<Trap>& traps) {
  a = settle(a, known);
  b = settle(b, known);
  if (!infers_ || (a.known() && b.known())) return words_.apply(operation, a, b, traps);
  Origin origin = inference_.origin_of(operation, a, b);
  const Range values = range_of(operation, a, b, origin, known);
  if (values.is_single() && !is_division(operation)) return single_value(values);
  const std::uint32_t first_new = words_.count();
  return define(words_.apply(operation, a, b, traps), first_new, std::move(origin), values);
}

Range PathWords::range_of(Operation operation, Word a, Word b, const Origin& origin,
                          const Knowledge& known) {
  const Range of_a = range(a, known);
  Range values = result_range(operation, of_a, range(b, known));
  const auto tighten = [&values](const std::optional<Range>& other) {
    if (other) values = values.intersect(*other).value_or(values);
  };
  if (origin.kind == Origin::Kind::affine) {
    tighten(inference_.range(origin.sum, known));
    tighten(range_of_remainder(origin.sum, known));
  }
  if (operation == Operation::add) {
    tighten(range_of_midpoint(a, b, known));
    tighten(range_of_midpoint(b, a, known));
  } else if (operation == Operation::bit_and) {
    tighten(range_if_kept(a, b, known));
    tighten(range_if_kept(b, a, known));
  }
  return values;
}

/// Bounds `low + (high - low) / 2` by `high`. With interval arithmetic alone, the range would grow
/// in every iteration of a binary search.
std::optional<Range> PathWords::range_of_midpoint(Word low, Word step, const Knowledge& known) {
  const Origin& half = inference_.origin(step);
  const bool is_shift = half.operation == Operation::shr_s || half.operation == Operation::shr_u;
  const bool is_quotient = half.operation == Operation::div_s || half.operation == Operation::div_u;
  if (half.kind != Origin::Kind::operation || !(is_shift || is_quotient)) return std::nullopt;
  if (is_quotient && range(half.b, known).ends(true).low < 1) return std::nullopt;
  // If neither operand is negative, the sum cannot wrap around.
  const Integer min = range(low, known).ends(true).low;
  if (min < 0 || range(half.a, known).ends(true).low < 0) return std::nullopt;
  const Integer max = range_of_sum(low, half.a, known).ends().high;
  if (max < min) return std::nullopt;
  return Range(min, max, 1, low.width);
}

/// Bounds `x - x / 10 * 10`, which is how compilers write `x % 10` if they need the quotient too.
std::optional<Range> PathWords::range_of_remainder(const Affine& sum, const Knowledge& known) {
  for (const auto& [id, factor] : sum.parts) {
    const Word quotient{.unknown = id, .width = sum.width};
    const Origin& made = inference_.origin(quotient);
    const bool is_signed = made.operation == Operation::div_s;
    if (made.kind != Origin::Kind::operation ||
        !(is_signed || made.operation == Operation::div_u) || factor >= 0 ||
        made.b != Words::constant(static_cast<std::uint64_t>(-factor), sum.width)) {
      continue;
    }
    const auto remainder = inference_.combine(made.a, quotient, factor);
    if (!remainder || remainder->parts != sum.parts) continue;
    return result_range(is_signed ? Operation::rem_s : Operation::rem_u, range(made.a, known),
                        range(made.b, known))
        .plus(Range::only(sum.constant - remainder->constant, sum.width));
  }
  return std::nullopt;
}

/// Bounds `value & mask` for a mask of all ones or all zeros, as in `x & ~(x >> 31)`, which is how
/// compilers write the maximum of x and 0 without a branch.
std::optional<Range> PathWords::range_if_kept(Word value, Word mask, const Knowledge& known) {
  if (range(mask, known) != Range(-1, 0, 1, mask.width)) return std::nullopt;
  const auto kept = inference_.assume(mask, true, known);
  const Range zero = Range::only(0, value.width);
  return kept ? range(value, *kept).unite(zero) : zero;
}

Word PathWords::wrap(Word word, const Knowledge& known) {
  if (!infers_ || word.known()) return words_.wrap(word);
  const Range values = range(word, known).extend(32, false, 32);
  const std::uint32_t first_new = words_.count();
  return define(words_.wrap(word), first_new,
                {.kind = Origin::Kind::extension, .from = 32, .a = word}, values);
}

Word PathWords::extend(Word word, unsigned from, bool is_signed, unsigned width,
                       const Knowledge& known) {
  if (!infers_ || word.known()) return words_.extend(word, from, is_signed, width);
  const Range values = range(word, known).extend(from, is_signed, width);
  const std::uint32_t first_new = words_.count();
  return define(words_.extend(word, from, is_signed, width), first_new,
                {.kind = Origin::Kind::extension, .is_signed = is_signed, .from = from, .a = word},
                values);
}

PathWords::Fork PathWords::fork(Word condition, const Knowledge& known) {
  if (!infers_) return {.bit = words_.is_true(condition)};
  auto yes = inference_.assume(condition, true, known);
  if (!yes) return {.bit = Bit(false), .no = known};
  auto no = inference_.assume(condition, false, known);
  if (!no) return {.bit = Bit(true), .yes = known};
  return {.bit = words_.is_true(condition), .yes = std::move(*yes), .no = std::move(*no)};
}

Word PathWords::select(Word condition, Word yes, Word no, const Knowledge& known) {
  if (condition.known()) return condition.value != 0 ? yes : no;
  const Fork ways = fork(condition, known);
  if (!infers_ || ways.bit.known()) return words_.choose(ways.bit, yes, no);
  const Range values = range(yes, ways.yes).unite(range(no, ways.no));
  const std::uint32_t first_new = words_.count();
  return define(words_.choose(ways.bit, yes, no), first_new,
                {.kind = Origin::Kind::selection, .a = yes, .b = no, .condition = condition},
                values);
}

Word PathWords::merge(Bit bit, Word yes, const Knowledge& if_yes, Word no, const Knowledge& if_no) {
  if (!infers_ || bit.known() || yes == no) return words_.choose(bit, yes, no);
  const Range values = range(yes, if_yes).unite(range(no, if_no));
  const std::uint32_t first_new = words_.count();
  return define(words_.choose(bit, yes, no), first_new, {}, values);
}

Word PathWords::narrow(Word word, const Range& range) {
  if (!infers_ || word.known()) return word;
  if (range.is_single()) return single_value(range);
  if (range.low() + range.span() >= power(word.width)) return word;
  const unsigned shift = bit_length(range.stride() & -range.stride()) - 1;
  std::vector<Trap> none;
  const Word low = Words::constant(static_cast<std::uint64_t>(range.low()), word.width);
  Bits offset = words_.bits(words_.apply(Operation::subtract, word, low, none));
  offset.resize(bit_length(range.span()), Bit(false));
  std::fill_n(offset.begin(), shift, Bit(false));
  return words_.of(Linear(offset) + range.low(), word.width);
}

bool PathWords::tests_small_numbers(Word condition, const Knowledge& known) {
  const auto is_small = [&](Word word) { return range(word, known).span() <= kSmallSpan; };
  const Origin& origin = inference_.origin(condition);
  if (origin.kind != Origin::Kind::operation || origin.operation > Operation::ge_u) {
    return is_small(condition);
  }
  return is_small(origin.a) && is_small(origin.b);
}

}  // namespace vcp::wasm2r1cs
