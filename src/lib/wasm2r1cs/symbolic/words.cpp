// SPDX-License-Identifier: Apache-2.0
#include "words.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "r1cs/evaluate.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// A sum is reduced when it exceeds this many bits or terms.
constexpr unsigned kMaxSumBits = 118;
constexpr std::size_t kMaxSumTerms = 256;

/// A sum with at most this many terms is kept even when the word's bits are available.
constexpr std::size_t kShortSumTerms = 4;

/// Returns the bit length of the largest absolute value that the sum can have.
unsigned magnitude_bits(const Linear& sum) { return bit_length(std::max(sum.high(), -sum.low())); }

bool is_within(const Linear& sum, Integer low, Integer end) {
  return sum.low() >= low && sum.high() < end;
}

Bits known_word_bits(Word word) {
  Bits bits;
  for (unsigned i = 0; i < word.width; ++i) bits.emplace_back((word.value >> i & 1U) != 0);
  return bits;
}

Bits slice(const Bits& bits, std::size_t begin, std::size_t end) {
  return {bits.begin() + static_cast<std::ptrdiff_t>(begin),
          bits.begin() + static_cast<std::ptrdiff_t>(end)};
}

Word evaluated(Operation operation, Word a, Word b) {
  const std::uint64_t value = a.width == 32
                                  ? evaluate(operation, static_cast<std::uint32_t>(a.value),
                                             static_cast<std::uint32_t>(b.value))
                                  : evaluate(operation, a.value, b.value);
  return Words::constant(value, operation <= Operation::ge_u ? 32 : a.width);
}

/// Returns -1 if the bit is set, and 1 otherwise.
Linear sign_of(Bit negative) { return Linear(1) - Linear(negative) * 2; }

}  // namespace

Word Words::constant(std::uint64_t value, unsigned width) {
  return {.value = width == 32 ? value & 0xffffffffU : value, .width = width};
}

Word Words::of(const Linear& congruent, unsigned width) {
  if (congruent.known()) return constant(static_cast<std::uint64_t>(congruent.low()), width);
  if (magnitude_bits(congruent) > kMaxSumBits) return of(low_bits(congruent, width), width);
  if (congruent.terms().size() > kMaxSumTerms) {
    return add_form({.sum = network_.shortened(congruent)}, width);
  }
  return add_form({.sum = congruent}, width);
}

Word Words::of(Bits bits, unsigned width) {
  while (!bits.empty() && bits.back() == Bit(false)) bits.pop_back();
  if (std::ranges::all_of(bits, &Bit::known)) {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < bits.size(); ++i) value |= std::uint64_t{bits[i].value()} << i;
    return constant(value, width);
  }
  return add_form({.bits = std::move(bits)}, width);
}

Word Words::input(Wire wire, unsigned bits, unsigned width) {
  const Linear number(wire, 0, power(bits) - 1);
  Bits split = network_.bits(number);
  network_.keep(split.front().wire());
  return add_form({.sum = number, .bits = std::move(split)}, width);
}

Word Words::add_form(Form form, unsigned width) {
  network_.count_bytes(sizeof(Form) + (form.sum ? form.sum->terms().size() * sizeof(Term) : 0) +
                       (form.bits ? form.bits->size() * sizeof(Bit) : 0));
  forms_.push_back(std::move(form));
  return {.unknown = static_cast<std::uint32_t>(forms_.size() - 1), .width = width};
}

Linear Words::congruent(Word word) {
  if (word.known()) {
    const bool negative = (word.value >> (word.width - 1)) != 0;
    return Integer{word.value} - (negative ? power(word.width) : 0);
  }
  Form& form = forms_[word.unknown];
  if (form.sum) return *form.sum;
  if (form.bits) return Linear(*form.bits);
  const auto [bit, yes, no] = *form.choice;
  const bool numbers = is_number(yes) && is_number(no);
  form.sum = numbers ? network_.choose(bit, number(yes), number(no))
                     : network_.choose(bit, congruent(yes), congruent(no));
  form.choice.reset();
  return *form.sum;
}

/// Returns whether number() can return the word's value without adding wires.
bool Words::is_number(Word word) const {
  if (word.known()) return true;
  const Form& form = forms_[word.unknown];
  return form.bits || (form.sum && is_within(*form.sum, 0, power(word.width)));
}

Linear Words::number(Word word) {
  if (word.known()) return Integer{word.value};
  const Linear sum = congruent(word);
  return is_within(sum, 0, power(word.width)) ? sum : Linear(bits(word));
}

Linear Words::signed_number(Word word) {
  const Integer half = power(word.width - 1);
  Linear sum = congruent(word);
  if (is_within(sum, -half, half)) return sum;
  const Bits all = bits(word);
  return (Linear(all) - Linear(all.back()) * power(word.width)).within(-half, half - 1);
}

Bits Words::bits(Word word) {
  if (word.known()) return known_word_bits(word);
  if (!forms_[word.unknown].bits) {
    const std::optional<Choice> choice = forms_[word.unknown].choice;
    Bits made;
    if (choice && has_bits(choice->yes) && has_bits(choice->no)) {
      const Bits yes = bits(choice->yes);
      const Bits no = bits(choice->no);
      for (unsigned i = 0; i < word.width; ++i) {
        made.push_back(network_.choose(choice->bit, yes[i], no[i]));
      }
    } else {
      made = low_bits(congruent(word), word.width);
    }
    Form& form = forms_[word.unknown];
    form.choice.reset();
    if (form.sum && form.sum->terms().size() > kShortSumTerms) form.sum.reset();
    while (!made.empty() && made.back() == Bit(false)) made.pop_back();
    network_.count_bytes(made.size() * sizeof(Bit));
    form.bits = std::move(made);
  }
  Bits all = *forms_[word.unknown].bits;
  all.resize(word.width, Bit(false));
  return all;
}

Bits Words::low_bits(const Linear& sum, unsigned count) {
  const Integer modulus = power(count);
  const Integer below = sum.low() < 0 ? -sum.low() : 0;
  Bits bits = network_.bits(sum + (below + modulus - 1) / modulus * modulus);
  bits.resize(count, Bit(false));
  return bits;
}

Bit Words::is_true(Word word) {
  if (word.known()) return Bit(word.value != 0);
  if (const auto& bits = forms_[word.unknown].bits; bits && bits->size() == 1) return bits->front();
  const Linear sum = congruent(word);
  const Integer modulus = power(word.width);
  return !network_.is_zero(is_within(sum, 1 - modulus, modulus) ? sum : number(word));
}

Integer Words::upper_bound(Word word) const {
  if (word.known()) return word.value;
  const Form& form = forms_[word.unknown];
  if (form.choice) return std::max(upper_bound(form.choice->yes), upper_bound(form.choice->no));
  Integer max = power(word.width) - 1;
  if (form.bits) max = power(static_cast<unsigned>(form.bits->size())) - 1;
  if (form.sum && is_within(*form.sum, 0, max)) max = form.sum->high();
  return max;
}

std::optional<Fact> Words::implied(Bit condition) const {
  const auto found = comparisons_.find(condition.wire());
  if (found == comparisons_.end()) return std::nullopt;
  const auto& [less, more, negated] = found->second;
  const bool holds = condition.negated() == negated;
  const Fact fact = holds ? Fact{.word = less, .max = upper_bound(more) - 1}
                          : Fact{.word = more, .max = upper_bound(less)};
  return fact.max < upper_bound(fact.word) ? std::optional(fact) : std::nullopt;
}

/// Finds multiples of bounded words in the sum, and replaces each such word with only as many of
/// its bits as its bound needs.
Linear Words::bounded(Word word, const Facts& facts) {
  Linear rest = congruent(word);
  Linear found;
  for (const auto& [part, limit] : facts) {
    const Linear sum = congruent(part);
    if (sum.known()) continue;
    const Term& last = sum.terms().back();
    const auto same = std::ranges::find(rest.terms(), last.wire, &Term::wire);
    if (same == rest.terms().end() || same->coefficient % last.coefficient != 0) continue;
    const Integer factor = same->coefficient / last.coefficient;
    const Linear without = (rest - sum * factor).modulo(word.width);
    if (without.unknowns() >= rest.unknowns()) continue;
    rest = without;
    found = found + Linear(slice(bits(part), 0, bit_length(limit))) * factor;
  }
  const Linear closer = rest + found;
  return !found.terms().empty() && is_within(closer, 0, power(word.width)) ? closer : number(word);
}

/// Programs write max(a, b) and min(a, b) as two selections, each with its own comparison. If a and
/// b are equal, either may be selected, so a fixed operand order lets both share one comparison.
Bit Words::canonical_comparison(Bit bit, Word yes, Word no) {
  const auto found = comparisons_.find(bit.wire());
  if (found == comparisons_.end()) return bit;
  const auto [less, more, negated] = found->second;
  const bool is_of_both = (less == yes && more == no) || (less == no && more == yes);
  if (!is_of_both || less.unknown < more.unknown) return bit;
  return bit.negated() == negated ? !is_less(more, less) : is_less(more, less);
}

Word Words::choose(Bit bit, Word yes, Word no) {
  if (bit.known()) return bit.value() ? yes : no;
  if (yes == no) return yes;
  bit = canonical_comparison(bit, yes, no);
  if (upper_bound(yes) <= 1 && upper_bound(no) <= 1) {
    return of(Bits{network_.choose(bit, is_true(yes), is_true(no))}, yes.width);
  }
  for (const Word side : {yes, no}) {  // resolve nested choices now, to avoid deep recursion later
    if (!side.known() && forms_[side.unknown].choice) (void)congruent(side);
  }
  if (yes.known() && no.known()) {
    const Bits ones = known_word_bits(yes);
    const Bits zeros = known_word_bits(no);
    Bits bits;
    for (unsigned i = 0; i < yes.width; ++i) {
      bits.push_back(network_.choose(bit, ones[i], zeros[i]));
    }
    const Integer difference = Integer{yes.value} - Integer{no.value};
    return add_form({.sum = Linear(bit) * difference + Integer{no.value}, .bits = std::move(bits)},
                    yes.width);
  }
  return add_form({.choice = Choice{.bit = bit, .yes = yes, .no = no}}, yes.width);
}

Word Words::look_up(const Bits& index, const std::vector<Word>& table) {
  if (std::ranges::all_of(table, &Word::known)) {
    return of(table_sum(index, table), table.front().width);
  }
  network_.count_steps(kStepsToChoose * table.size());
  std::vector<Word> left = table;
  for (const Bit bit : index) {
    std::vector<Word> next;
    for (std::size_t i = 0; i < left.size(); i += 2) {
      next.push_back(i + 1 < left.size() ? choose(bit, left[i + 1], left[i]) : left[i]);
    }
    left = std::move(next);
  }
  return left.front();
}

/// Evaluates a table of constants as a polynomial in the bits of the index. To save products, it is
/// a polynomial in the upper half of the bits whose coefficients are polynomials in the lower half.
Linear Words::table_sum(const Bits& index, const std::vector<Word>& table) {
  std::vector<Integer> terms(std::size_t{1} << index.size(), Integer{table.back().value});
  std::ranges::transform(table, terms.begin(), [](Word word) { return Integer{word.value}; });
  const auto [low, high] = std::ranges::minmax(terms);
  for (std::size_t bit = 1; bit < terms.size(); bit <<= 1U) {
    for (std::size_t i = 0; i < terms.size(); ++i) {
      if ((i & bit) != 0) terms[i] -= terms[i ^ bit];
    }
  }
  const auto monomials = [this](const Bits& bits) {
    std::vector<Bit> products{Bit(true)};
    for (const Bit bit : bits) {
      const std::size_t before = products.size();
      for (std::size_t i = 0; i < before; ++i) {
        products.push_back(network_.both(products[i], bit));
      }
    }
    return products;
  };
  const std::size_t half = (index.size() + 1) / 2;
  const std::vector<Bit> lower = monomials(slice(index, 0, half));
  const std::vector<Bit> upper = monomials(slice(index, half, index.size()));
  Linear sum;
  for (std::size_t i = upper.size(); i-- > 0;) {
    Linear coefficient;
    for (std::size_t j = 0; j < lower.size(); ++j) {
      const Integer term = terms[i * lower.size() + j];
      if (term != 0) coefficient = coefficient + Linear(lower[j]) * term;
    }
    sum = network_.product(upper[i], coefficient, sum);
  }
  return sum.within(low, high);
}

Word Words::apply(Operation operation, Word a, Word b, std::vector<Trap>& traps) {
  switch (operation) {
    case Operation::div_s:
    case Operation::div_u:
    case Operation::rem_s:
    case Operation::rem_u:
      return divide(operation, a, b, traps);
    default:
      break;
  }
  if (a.known() && b.known()) return evaluated(operation, a, b);
  switch (operation) {
    case Operation::eqz:
      return of(!is_true(a));
    case Operation::clz:
    case Operation::ctz:
    case Operation::popcnt:
      return count_bits(operation, a);
    case Operation::add:
      return add(a, b, 1);
    case Operation::subtract:
      return add(a, b, -1);
    case Operation::multiply:
      return multiply(a, b);
    case Operation::bit_and:
    case Operation::bit_or:
    case Operation::bit_xor:
      return combine(operation, a, b);
    case Operation::shl:
    case Operation::shr_s:
    case Operation::shr_u:
    case Operation::rotl:
    case Operation::rotr:
      return b.known() ? shift_known(operation, a, static_cast<unsigned>(b.value % a.width))
                       : shift(operation, a, b);
    default:
      return compare(operation, a, b);
  }
}

Bit Words::is_less(Word a, Word b) {
  if (a == constant(0, a.width)) return is_true(b);
  if (b == constant(1, b.width)) return !is_true(a);
  const Bit less = network_.is_negative(number(a) - number(b));
  if (!less.known()) {
    comparisons_.try_emplace(less.wire(),
                             Comparison{.less = a, .more = b, .negated = less.negated()});
  }
  return less;
}

Word Words::compare(Operation operation, Word a, Word b) {
  const auto is_less_signed = [this](Word x, Word y) {
    return network_.is_negative(signed_number(x) - signed_number(y));
  };
  switch (operation) {
    case Operation::eq:
    case Operation::ne: {
      const Integer modulus = power(a.width);
      Linear difference = congruent(a) - congruent(b);
      if (!is_within(difference, 1 - modulus, modulus)) difference = number(a) - number(b);
      const Bit equal = network_.is_zero(difference);
      return of(operation == Operation::eq ? equal : !equal);
    }
    case Operation::lt_u:
      return of(is_less(a, b));
    case Operation::gt_u:
      return of(is_less(b, a));
    case Operation::le_u:
      return of(!is_less(b, a));
    case Operation::ge_u:
      return of(!is_less(a, b));
    case Operation::lt_s:
      return of(is_less_signed(a, b));
    case Operation::gt_s:
      return of(is_less_signed(b, a));
    case Operation::le_s:
      return of(!is_less_signed(b, a));
    default:
      return of(!is_less_signed(a, b));
  }
}

Word Words::count_bits(Operation operation, Word word) {
  Bits all = bits(word);
  if (operation == Operation::clz) std::ranges::reverse(all);
  Linear sum;
  Bit none(true);
  for (const Bit bit : all) {
    none = network_.both(none, !bit);
    sum = sum + Linear(operation == Operation::popcnt ? bit : none);
  }
  return of(sum, word.width);
}

Word Words::add(Word a, Word b, int factor) {
  return of(congruent(a) + congruent(b) * factor, a.width);
}

Word Words::multiply(Word a, Word b) {
  const auto operand = [this](Word word) {
    const Linear sum = congruent(word);
    return magnitude_bits(sum) > word.width + 4 ? number(word) : sum;
  };
  const Linear x = operand(a);
  const Linear y = operand(b);
  if (magnitude_bits(x) + magnitude_bits(y) <= kMaxSumBits) {
    return of(network_.product(x, y), a.width);
  }
  // The product of the upper halves is a multiple of 2^64.
  const Bits all = bits(b);
  const Linear low = network_.product(number(a), Linear(slice(all, 0, 32)));
  const Linear high =
      network_.product(Linear(slice(bits(a), 0, 32)), Linear(slice(all, 32, all.size())));
  return of(low + high * power(32), a.width);
}

Words::Magnitude Words::magnitude(Word word) {
  const Linear value = signed_number(word);
  const Bit negative = network_.is_negative(value);
  return {
      negative,
      network_.product(value, sign_of(negative)).within(0, std::max(value.high(), -value.low()))};
}

Word Words::divide(Operation operation, Word a, Word b, std::vector<Trap>& traps) {
  constexpr std::string_view kByZero = "integer division by zero";
  constexpr std::string_view kOverflow = "integer overflow";
  const bool is_quotient = operation == Operation::div_s || operation == Operation::div_u;
  const bool is_signed = operation == Operation::div_s || operation == Operation::rem_s;
  if (b == constant(0, b.width)) {
    traps.push_back({Bit(true), kByZero});
    return b;
  }
  const bool may_overflow = is_signed && b == constant(~std::uint64_t{0}, b.width);
  if (a.known() && b.known() && !may_overflow) return evaluated(operation, a, b);
  if (!is_signed && b.known() && std::has_single_bit(b.value)) {
    return is_quotient
               ? shift_known(Operation::shr_u, a, static_cast<unsigned>(std::countr_zero(b.value)))
               : combine(Operation::bit_and, a, constant(b.value - 1, b.width));
  }
  const Magnitude x = is_signed ? magnitude(a) : Magnitude{Bit(false), number(a)};
  const Magnitude y = is_signed ? magnitude(b) : Magnitude{Bit(false), number(b)};
  const Bit by_zero = network_.is_zero(y.size);
  if (by_zero != Bit(false)) traps.push_back({by_zero, kByZero});
  if (by_zero == Bit(true)) return constant(0, b.width);
  // The divisor may be zero on a path that is not taken, and the constraints must still hold.
  const Linear divisor =
      (y.size + Linear(by_zero)).within(std::max(y.size.low(), Integer{1}), y.size.high());
  const auto [quotient, remainder] = network_.divide(x.size, divisor);
  if (!is_signed) return of(is_quotient ? quotient : remainder, a.width);
  if (!is_quotient) return of(network_.product(Linear(remainder), sign_of(x.negative)), a.width);
  const Bit negative = network_.differ(x.negative, y.negative);
  if (quotient.size() == a.width) {
    const Bit overflow = network_.both(quotient.back(), !negative);
    if (overflow != Bit(false)) traps.push_back({overflow, kOverflow});
  }
  return of(network_.product(Linear(quotient), sign_of(negative)), a.width);
}

Word Words::combine(Operation operation, Word a, Word b) {
  if (a.known()) std::swap(a, b);
  if (b.known()) {
    const Word zero = constant(0, a.width);
    const Word ones = constant(~std::uint64_t{0}, a.width);
    if (operation == Operation::bit_and) {
      if (b == zero) return zero;
      if ((b.value & (b.value + 1)) == 0 && upper_bound(a) <= Integer{b.value}) return a;
    } else {
      if (b == zero) return a;
      if (b == ones && operation == Operation::bit_or) return ones;
      if (b == ones && !has_bits(a)) return of(Linear(-1) - congruent(a), a.width);
    }
  }
  const Bits x = bits(a);
  const Bits y = bits(b);
  Bits made;
  for (unsigned i = 0; i < a.width; ++i) {
    made.push_back(operation == Operation::bit_and  ? network_.both(x[i], y[i])
                   : operation == Operation::bit_or ? network_.either(x[i], y[i])
                                                    : network_.differ(x[i], y[i]));
  }
  return of(std::move(made), a.width);
}

Word Words::shift_known(Operation operation, Word a, unsigned by) {
  if (by == 0) return a;
  const unsigned width = a.width;
  if (operation == Operation::shl) {
    const Linear sum = congruent(a);
    const bool fits = magnitude_bits(sum) + by <= kMaxSumBits;
    if (fits && !has_bits(a)) return of(sum * power(by), width);
    Bits shifted(by, Bit(false));
    const Bits all = bits(a);
    shifted.insert(shifted.end(), all.begin(), all.end() - by);
    const Word made = of(std::move(shifted), width);
    if (!made.known() && fits && sum.terms().size() <= kShortSumTerms) {
      forms_[made.unknown].sum = sum * power(by);
    }
    return made;
  }
  const Bits all = bits(a);
  Bits made;
  for (unsigned i = 0; i < width; ++i) {
    const unsigned from = operation == Operation::rotl ? i + width - by : i + by;
    const bool past = from >= width;
    made.push_back(!past || operation == Operation::rotl || operation == Operation::rotr
                       ? all[from % width]
                   : operation == Operation::shr_s ? all.back()
                                                   : Bit(false));
  }
  return of(std::move(made), width);
}

/// Shifts or rotates by an unknown amount. Each result is taken from a product with a power of two.
Word Words::shift(Operation operation, Word a, Word b) {
  const unsigned width = a.width;
  Bits by = slice(bits(b), 0, static_cast<std::size_t>(std::countr_zero(width)));
  if (operation == Operation::shl) return multiply(a, of(power_of_two(by), width));
  if (operation != Operation::rotl) {
    for (Bit& bit : by) bit = !bit;  // by = width - 1 - by
  }
  const Linear factor = power_of_two(by);
  if (operation == Operation::shr_s) {  // bias to unsigned; the bias is subtracted again below
    Bits moved = bits(a);
    moved.back() = !moved.back();
    a = of(std::move(moved), width);
  }
  Bits product = network_.bits(wide_product(a, factor));
  if (operation == Operation::rotr) product.insert(product.begin(), Bit(false));
  product.resize(std::size_t{2} * width, Bit(false));
  if (operation == Operation::shr_u || operation == Operation::shr_s) {
    Bits upper = slice(product, width - 1, std::size_t{2} * width - 1);
    if (operation == Operation::shr_u) return of(std::move(upper), width);
    return of(Linear(upper) - factor, width);
  }
  const Linear sum =
      Linear(slice(product, 0, width)) + Linear(slice(product, width, product.size()));
  return of(sum.within(0, power(width) - 1), width);
}

Linear Words::power_of_two(const Bits& exponent) {
  Linear product = 1;
  for (std::size_t i = 0; i < exponent.size(); ++i) {
    const Linear factor = Linear(exponent[i]) * (power(1U << i) - 1) + 1;
    product = network_.product(product, factor);
  }
  return product;
}

/// Returns a·b for b <= 2^(width - 1). Splits a 64-bit `a` in half to keep the products small.
Linear Words::wide_product(Word a, const Linear& b) {
  if (a.width == 32) return network_.product(number(a), b);
  const Bits all = bits(a);
  return network_.product(Linear(slice(all, 0, 32)), b) +
         network_.product(Linear(slice(all, 32, 64)), b) * power(32);
}

Word Words::wrap(Word word) {
  if (word.known()) return constant(word.value, 32);
  if (has_bits(word)) return of(slice(bits(word), 0, 32), 32);
  return of(congruent(word), 32);
}

Linear Words::part(Word word, unsigned begin, unsigned count) {
  if (upper_bound(word) < power(begin)) return 0;
  if (begin == 0 && upper_bound(word) < power(count)) return number(word);
  return Linear(slice(bits(word), begin, begin + count));
}

Word Words::extend(Word word, unsigned from, bool is_signed, unsigned width) {
  if (!is_signed && upper_bound(word) < power(from)) {
    if (word.known()) return constant(word.value, width);
    const Linear all = number(word);
    Form form = forms_[word.unknown];
    form.sum = all;
    return add_form(std::move(form), width);
  }
  const Integer half = power(from - 1);
  if (is_signed && from == word.width && !word.known() && !has_bits(word)) {
    const Linear sum = congruent(word);
    if (is_within(sum, -half, half)) return of(sum, width);
  }
  Bits kept = slice(bits(word), 0, from);
  kept.resize(width, is_signed ? kept.back() : Bit(false));
  return of(std::move(kept), width);
}

}  // namespace vcp::wasm2r1cs
