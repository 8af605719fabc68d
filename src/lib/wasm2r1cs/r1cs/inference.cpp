// SPDX-License-Identifier: Apache-2.0
#include "inference.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace vcp::wasm2r1cs {
namespace {

using OriginKind = Inference::Origin::Kind;

/// Limits on the words that one query visits, and on how far back a condition is traced.
constexpr unsigned kMaxVisits = 16;
constexpr unsigned kMaxTraceDepth = 6;

/// A path keeps its latest bounds, and those on the oldest words, which are mostly arguments.
constexpr std::ptrdiff_t kLatestBounds = 16;
constexpr std::size_t kMaxBounds = 40;
constexpr std::size_t kMaxRelations = 3;

/// Intersects two ranges of the same word. They can be disjoint only on an unreachable path, where
/// either range will do.
Range tighter(const Range& a, const Range& b) { return a.intersect(b).value_or(a); }

std::int64_t with_sign(Word constant) {
  return constant.width == 32 ? static_cast<std::int32_t>(constant.value)
                              : static_cast<std::int64_t>(constant.value);
}

}  // namespace

void Inference::define(Word word, Origin origin, const Range& range) {
  network_.count_bytes(sizeof(Definition) + origin.sum.parts.size() * sizeof(Affine::Part));
  definitions_.try_emplace(word.unknown, Definition{.origin = std::move(origin),
                                                    .range = tighter(range, recorded(word))});
}

const Inference::Origin& Inference::origin(Word word) const {
  static const Origin kOpaque;
  const auto found = definitions_.find(word.unknown);
  return found == definitions_.end() ? kOpaque : found->second.origin;
}

Affine Inference::form(Word word) const {
  const Origin& made = origin(word);
  return made.kind == OriginKind::affine ? made.sum : Affine::of(word);
}

std::optional<Affine> Inference::combine(Word a, Word b, std::int64_t factor) const {
  return form(a).plus(form(b), factor);
}

Inference::Origin Inference::origin_of(Operation operation, Word a, Word b) const {
  const Word zero = Words::constant(0, a.width);
  std::optional<Affine> sum;
  if (operation == Operation::add || operation == Operation::subtract) {
    sum = combine(a, b, operation == Operation::add ? 1 : -1);
  } else if (operation == Operation::multiply && (a.known() || b.known())) {
    sum = a.known() ? combine(zero, b, with_sign(a)) : combine(zero, a, with_sign(b));
  } else if (operation == Operation::shl && b.known() && b.value % a.width < 31) {
    sum = combine(zero, a, std::int64_t{1} << (b.value % a.width));
  } else if (operation == Operation::bit_xor && b.known() && with_sign(b) == -1) {
    sum = combine(b, a, -1);
  }
  if (sum) return {.kind = OriginKind::affine, .sum = std::move(*sum)};
  return {.kind = OriginKind::operation, .operation = operation, .a = a, .b = b};
}

Range Inference::recorded(Word word) const {
  if (word.known()) return Range::only(word.value, word.width);
  const auto found = definitions_.find(word.unknown);
  if (found != definitions_.end()) return found->second.range;
  const Range by_size(0, words_.upper_bound(word), 1, word.width);
  const Linear* const sum = words_.sum_if_any(word);
  return sum == nullptr ? by_size : tighter(by_size, {sum->low(), sum->high(), 1, word.width});
}

bool Inference::spend() {
  if (fuel_ == 0) return false;
  --fuel_;
  network_.count_steps(1);
  return true;
}

Range Inference::range(Word word, const Knowledge& known) {
  fuel_ = kMaxVisits;
  return look_up(word, known);
}

Range Inference::range(const Affine& sum, const Knowledge& known) {
  fuel_ = kMaxVisits;
  return look_up(sum, known);
}

Range Inference::look_up(Word word, const Knowledge& known) {
  if (word.known() || word.unknown >= known.fresh) return recorded(word);
  return tighter(recorded(word), look_up(form(word), known));
}

Range Inference::look_up(const Affine& sum, const Knowledge& known) {
  Range total = Range::only(0, sum.width);
  for (const auto& [id, factor] : sum.parts) {
    const Word word{.unknown = id, .width = sum.width};
    Range part = recorded(word);
    if (id < known.fresh) {
      for (const auto& [parts, range] : known.bounds) {
        if (parts.size() == 1 && parts[0].word == id && parts[0].factor == 1) {
          part = tighter(range, part);
        }
      }
      if (spend()) part = tighter(part, recompute(word, known));
    }
    total = total.plus(part.times(factor));
  }
  for (const auto& [parts, range] : known.bounds) {
    const std::int64_t factor = sum.multiple_of(parts);
    if (factor != 0) total = tighter(total, range.times(factor));
  }
  return total.plus(Range::only(sum.constant, sum.width));
}

/// Recomputes a word's range, because its operands may have been bounded since it was defined.
Range Inference::recompute(Word word, const Knowledge& known) {
  const Origin& made = origin(word);
  if (made.kind == OriginKind::opaque) return Range::all(word.width);
  const Range a = look_up(made.a, known);
  if (made.kind == OriginKind::extension) return a.extend(made.from, made.is_signed, word.width);
  const Range b = look_up(made.b, known);
  return made.kind == OriginKind::selection ? a.unite(b) : result_range(made.operation, a, b);
}

std::optional<Knowledge> Inference::assume(Word condition, bool is_true, Knowledge known) {
  const std::vector<Knowledge::Relation> earlier = known.relations;
  const unsigned width = condition.width;
  if (!confine(condition, is_true ? Range::all_but(0, width) : Range::only(0, width), known)) {
    return std::nullopt;
  }
  for (const Knowledge::Relation& relation : earlier) {
    if (!confine_order(relation, known)) return std::nullopt;
  }
  return known;
}

bool Inference::confine(Word word, const Range& allowed, Knowledge& known) {
  const auto left = range(word, known).intersect(allowed);
  return left && confine(form(word), *left, known);
}

bool Inference::confine(const Affine& sum, const Range& allowed, Knowledge& known) {
  const Range before = range(sum, known);
  const auto left = before.intersect(allowed);
  if (!left) return false;
  if (*left == before || depth_ == kMaxTraceDepth) return true;
  remember(sum, *left, known);
  ++depth_;
  bool is_possible = true;
  for (const auto& [id, factor] : sum.parts) {
    if (!is_possible || (factor != 1 && factor != -1)) continue;
    const Word word{.unknown = id, .width = sum.width};
    const Affine rest = sum.plus(Affine::of(word), -factor).value();
    const Range own = left->plus(range(rest, known).times(-1)).times(factor);
    const bool is_remembered = sum.parts.size() == 1 && factor == 1;
    is_possible =
        is_remembered ? confine_operands(word, own, known) : confine(Affine::of(word), own, known);
  }
  --depth_;
  return is_possible;
}

void Inference::remember(const Affine& sum, const Range& range, Knowledge& known) const {
  known.fresh = words_.count();
  std::erase_if(known.bounds, [&sum](const auto& bound) { return bound.sum == sum.parts; });
  if (known.bounds.size() >= kMaxBounds) {
    const auto youngest_word = [](const Knowledge::Bound& bound) { return bound.sum.back().word; };
    known.bounds.erase(std::ranges::max_element(
        known.bounds.begin(), known.bounds.end() - kLatestBounds, {}, youngest_word));
  }
  known.bounds.push_back(
      {.sum = sum.parts, .range = range.plus(Range::only(-Integer{sum.constant}, sum.width))});
}

bool Inference::confine_operands(Word word, const Range& result, Knowledge& known) {
  const Origin& made = origin(word);
  if (made.kind == OriginKind::opaque) return true;
  if (made.kind == OriginKind::extension) {
    const unsigned width = made.a.width;
    return made.from != width ||
           confine(made.a, result.extend(width, made.is_signed, width), known);
  }
  if (made.kind == OriginKind::selection) {
    const bool may_be_a = range(made.a, known).intersect(result).has_value();
    const bool may_be_b = range(made.b, known).intersect(result).has_value();
    if (may_be_a == may_be_b) return may_be_a;
    return confine(made.condition, may_be_a ? Range::all_but(0, 32) : Range::only(0, 32), known) &&
           confine(may_be_a ? made.a : made.b, result, known);
  }
  if (made.operation <= Operation::ge_u) {
    return !result.is_single() || confine_comparison(made, result.low() != 0, known);
  }
  if (made.operation == Operation::bit_and && result.ends().low > 0) {
    const Range at_least(result.ends().low, power(word.width) - 1, 1, word.width);
    return confine(made.a, at_least, known) && confine(made.b, at_least, known);
  }
  if (made.operation == Operation::bit_or) {
    const Range at_most(0, result.ends().high, 1, word.width);
    return confine(made.a, at_most, known) && confine(made.b, at_most, known);
  }
  if (!made.b.known()) return true;
  if (made.operation == Operation::bit_xor && result.is_single()) {
    return confine(made.a, Range::only(result.low() ^ made.b.value, word.width), known);
  }
  return confine(made.a, operand_range(made.operation, result, made.b), known);
}

bool Inference::confine_comparison(const Origin& comparison, bool holds, Knowledge& known) {
  const Word a = comparison.a;
  const Word b = comparison.b;
  if (comparison.operation <= Operation::ne) {  // for eqz, b is 0
    const bool is_equal = holds == (comparison.operation != Operation::ne);
    const auto limit = [&](Integer value) {
      return is_equal ? Range::only(value, a.width) : Range::all_but(value, a.width);
    };
    if (b.known()) return confine(a, limit(b.value), known);
    if (a.known()) return confine(b, limit(a.value), known);
    const auto difference = combine(a, b, -1);
    return !difference || confine(*difference, limit(0), known);
  }
  const Order stated = Order::of(comparison.operation);
  const Order order = holds ? stated : stated.negated();
  const Knowledge::Relation relation{.less = order.is_swapped ? b : a,
                                     .more = order.is_swapped ? a : b,
                                     .is_signed = order.is_signed,
                                     .gap = order.gap};
  if (!a.known() && !b.known()) {
    if (known.relations.size() >= kMaxRelations) known.relations.erase(known.relations.begin());
    known.relations.push_back(relation);
  }
  return confine_order(relation, known);
}

bool Inference::confine_order(const Knowledge::Relation& relation, Knowledge& known) {
  const auto& [less, more, is_signed, gap] = relation;
  const unsigned width = less.width;
  const Integer min = range(less, known).ends(is_signed).low;
  const Integer max = range(more, known).ends(is_signed).high;
  if (min + gap > max) return false;
  if (!confine(less, Range(min, max - gap, 1, width), known) ||
      !confine(more, Range(min + gap, max, 1, width), known)) {
    return false;
  }
  if (less.known() || more.known()) return true;
  const auto difference = combine(more, less, -1);
  return !difference || confine(*difference, Range(gap, max - min, 1, width), known);
}

Knowledge Inference::join(const Knowledge& a, const Knowledge& b) {
  Knowledge both{.fresh = words_.count()};
  network_.count_steps(a.bounds.size());
  for (const auto& [parts, range] : a.bounds) {
    const auto other = std::ranges::find(b.bounds, parts, &Knowledge::Bound::sum);
    if (other == b.bounds.end()) continue;
    const Range either = range.unite(other->range);
    if (either.span() < power(either.width()) - 1) both.bounds.push_back({parts, either});
  }
  for (const Knowledge::Relation& relation : a.relations) {
    if (std::ranges::find(b.relations, relation) != b.relations.end()) {
      both.relations.push_back(relation);
    }
  }
  return both;
}

}  // namespace vcp::wasm2r1cs
