// SPDX-License-Identifier: Apache-2.0
#include "linear.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace vcp::wasm2r1cs {
namespace {

/// Sorts the terms by wire, combines those with the same wire, and drops those that cancel out.
void collect(std::vector<Term>& terms) {
  std::ranges::sort(terms, {}, &Term::wire);
  std::size_t kept = 0;
  for (std::size_t i = 0; i < terms.size();) {
    Term sum = terms[i++];
    while (i < terms.size() && terms[i].wire == sum.wire) sum.coefficient += terms[i++].coefficient;
    if (sum.coefficient != 0) terms[kept++] = sum;
  }
  terms.resize(kept);
}

}  // namespace

unsigned bit_length(Integer value) {
  const auto high = static_cast<std::uint64_t>(value >> 64);
  const auto low = static_cast<std::uint64_t>(value);
  return static_cast<unsigned>(high != 0 ? 64 + std::bit_width(high) : std::bit_width(low));
}

Linear::Linear(Integer constant) : low_(constant), high_(constant) {
  if (constant != 0) terms_.push_back({kOne, constant});
}

Linear::Linear(Bit bit) : Linear(Bits{bit}) {}

Linear::Linear(Wire wire, Integer low, Integer high)
    : terms_{{.wire = wire, .coefficient = 1}}, low_(low), high_(high) {}

Linear::Linear(const Bits& bits, unsigned shift) {
  Integer weight = power(shift);
  for (const Bit bit : bits) {
    if (bit != Bit(false)) {
      if (bit.negated()) terms_.push_back({kOne, weight});
      terms_.push_back({bit.wire(), bit.negated() ? -weight : weight});
      if (bit.known()) low_ += weight;
      high_ += weight;
    }
    weight <<= 1;
  }
  collect(terms_);
}

Linear Linear::of_terms(std::vector<Term> terms) {
  Linear sum;
  std::ranges::sort(terms, {}, &Term::wire);
  sum.terms_ = std::move(terms);
  sum.high_ = 1;
  return sum;
}

Integer Linear::constant() const {
  return terms_.empty() || terms_.front().wire != kOne ? 0 : terms_.front().coefficient;
}

Linear Linear::modulo(unsigned width) const {
  Linear rest = *this;
  std::erase_if(rest.terms_,
                [width](const Term& term) { return (term.coefficient & (power(width) - 1)) == 0; });
  if (rest.unknowns() == 0) rest.low_ = rest.high_ = rest.constant();
  return rest;
}

Linear Linear::within(Integer low, Integer high) const {
  Linear closer = *this;
  closer.low_ = std::max(low_, low);
  closer.high_ = std::min(high_, high);
  return closer;
}

Linear Linear::shifted_down(unsigned shift) const {
  Linear part = *this;
  for (Term& term : part.terms_) term.coefficient >>= shift;
  part.low_ = (low_ + power(shift) - 1) >> shift;
  part.high_ = high_ >> shift;
  return part;
}

Linear add_multiple(const Linear& a, const Linear& b, Integer factor) {
  Linear sum;
  sum.terms_.reserve(a.terms_.size() + b.terms_.size());
  auto i = a.terms_.begin();
  auto j = b.terms_.begin();
  while (i != a.terms_.end() || j != b.terms_.end()) {
    if (j == b.terms_.end() || (i != a.terms_.end() && i->wire < j->wire)) {
      sum.terms_.push_back(*i++);
      continue;
    }
    Term term{.wire = j->wire, .coefficient = j->coefficient * factor};
    ++j;
    if (i != a.terms_.end() && i->wire == term.wire) term.coefficient += (i++)->coefficient;
    if (term.coefficient != 0) sum.terms_.push_back(term);
  }
  sum.low_ = a.low_ + (factor < 0 ? b.high_ : b.low_) * factor;
  sum.high_ = a.high_ + (factor < 0 ? b.low_ : b.high_) * factor;
  if (sum.unknowns() == 0) sum.low_ = sum.high_ = sum.constant();  // for example, x - x
  return sum;
}

Linear operator+(const Linear& a, const Linear& b) { return add_multiple(a, b, 1); }
Linear operator-(const Linear& a, const Linear& b) { return add_multiple(a, b, -1); }
Linear operator*(const Linear& a, Integer factor) {
  return factor == 0 ? Linear() : add_multiple(Linear(), a, factor);
}

}  // namespace vcp::wasm2r1cs
