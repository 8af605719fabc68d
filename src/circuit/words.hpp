// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "network.hpp"

namespace vcp::circuit {

/// An i32 or i64: its value, or where Words keeps what it knows of it.
struct Word {
  std::uint64_t value = 0;
  std::uint32_t unknown = 0;
  std::uint32_t width = 32;

  [[nodiscard]] bool known() const { return unknown == 0; }
  friend bool operator==(const Word&, const Word&) = default;
};

/// WebAssembly's instructions on integers, each for i32 and i64, in the order of their opcodes.
enum class Operation : std::uint8_t {
  eqz,
  eq,
  ne,
  lt_s,
  lt_u,
  gt_s,
  gt_u,
  le_s,
  le_u,
  ge_s,
  ge_u,
  clz,
  ctz,
  popcnt,
  add,
  subtract,
  multiply,
  div_s,
  div_u,
  rem_s,
  rem_u,
  bit_and,
  bit_or,
  bit_xor,
  shl,
  shr_s,
  shr_u,
  rotl,
  rotr,
};

/// Choosing between two words takes about as long as so many instructions.
constexpr std::uint64_t kStepsToChoose = 8;

/// An instruction that would have to trap if a bit is one.
struct Trap {
  Bit when;
  std::string_view reason;
};

/// What is known of a word on a path, by the conditions that lead there.
struct Fact {
  Word word;
  Integer most;

  friend bool operator==(const Fact&, const Fact&) = default;
};
using Facts = std::vector<Fact>;

/// Integers of WebAssembly over a network. Each is kept in the form in which it came, as a sum that
/// is congruent to it or as bits, and changes form when an instruction needs the other one.
class Words {
 public:
  explicit Words(Network& network) : network_(network), forms_(1) {}

  [[nodiscard]] static Word constant(std::uint64_t value, unsigned width);
  Word of(const Linear& congruent, unsigned width);
  Word of(Bits bits, unsigned width);  ///< of at most `width` bits
  Word of(Bit bit) { return of(Bits{bit}, 32); }
  /// A number from outside, which is made sure to have no more bits.
  Word given(Wire wire, unsigned bits, unsigned width);

  /// From 0 to 2^width - 1.
  Linear number(Word word);
  /// From -2^(width-1) on.
  Linear signed_number(Word word);
  Bits bits(Word word);
  Bit is_true(Word word);
  /// Not under what `number` can be; found out without new wires.
  [[nodiscard]] Integer most(Word word) const;
  /// Returns the sum that is congruent to an unknown word, or null if it has none so far.
  [[nodiscard]] const Linear* sum_if_any(Word word) const {
    const std::optional<Linear>& sum = forms_[word.unknown].sum;
    return sum ? &*sum : nullptr;
  }
  /// Returns Word::unknown of the next word to be made.
  [[nodiscard]] std::uint32_t count() const { return static_cast<std::uint32_t>(forms_.size()); }
  /// What follows where a condition holds.
  [[nodiscard]] std::optional<Fact> implied(Bit condition) const;
  /// A sum that is the same as `number` where the facts hold, and stays in closer bounds anywhere.
  Linear bounded(Word word, const Facts& facts);

  Word choose(Bit bit, Word yes, Word no);
  /// The entry of a table whose index the bits write; any for an index past its end.
  Word look_up(const Bits& index, const std::vector<Word>& table);

  /// An instruction of one operand has it in `a`.
  Word apply(Operation operation, Word a, Word b, std::vector<Trap>& traps);
  Word wrap(Word word);  ///< i32.wrap_i64
  /// The lowest `from` bits as a number with a sign, or without.
  Word extend(Word word, unsigned from, bool is_signed, unsigned width);
  /// The number that `count` bits from `begin` on write.
  Linear part(Word word, unsigned begin, unsigned count);

 private:
  struct Choice {
    Bit bit;
    Word yes;
    Word no;
  };
  /// What is known of a word; one of them at least.
  struct Form {
    std::optional<Linear> sum = {};  ///< congruent modulo 2^width
    std::optional<Bits> bits = {};   ///< all, but for zeros at the end
    std::optional<Choice> choice = {};
  };

  /// That a word is less than another one, without signs.
  struct Comparison {
    Word less;
    Word more;
    bool negated;  ///< in place of the wire's being one, that of its being zero
  };

  Word add_form(Form form, unsigned width);
  Bit is_less(Word a, Word b);
  Bit as_seen_before(Bit bit, Word yes, Word no);
  Linear congruent(Word word);
  bool has_bits(Word word) const { return word.known() || forms_[word.unknown].bits.has_value(); }
  Bits low_bits(const Linear& sum, unsigned count);
  [[nodiscard]] bool is_number(Word word) const;
  struct Magnitude {
    Bit negative;
    Linear size;
  };
  Magnitude magnitude(Word word);

  Word count_bits(Operation operation, Word word);
  Word compare(Operation operation, Word a, Word b);
  Word add(Word a, Word b, int factor);
  Word multiply(Word a, Word b);
  Word divide(Operation operation, Word a, Word b, std::vector<Trap>& traps);
  Word combine(Operation operation, Word a, Word b);
  Word shift(Operation operation, Word a, Word b);
  Word shift_known(Operation operation, Word a, unsigned by);
  Linear power_of_two(const Bits& exponent);
  Linear wide_product(Word a, const Linear& b);
  Linear table_sum(const Bits& index, const std::vector<Word>& table);

  Network& network_;
  std::deque<Form> forms_;  ///< by Word::unknown; the first is not used
  std::unordered_map<Wire, Comparison> comparisons_;
};

}  // namespace vcp::circuit
