// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "r1cs/network.hpp"

namespace vcp::wasm2r1cs {

/// An i32 or i64 value: either a constant, or an index under which Words stores an unknown value.
struct Word {
  std::uint64_t value = 0;
  std::uint32_t unknown = 0;
  std::uint32_t width = 32;

  [[nodiscard]] bool known() const { return unknown == 0; }
  friend bool operator==(const Word&, const Word&) = default;
};

/// WebAssembly's integer instructions, in opcode order. Each applies to both i32 and i64.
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

/// The cost of choosing between two words, in steps. One step is about one instruction.
constexpr std::uint64_t kStepsToChoose = 8;

/// A trap that occurs if the bit `when` is set.
struct Trap {
  Bit when;
  std::string_view reason;
};

/// An upper bound on a word, implied by the conditions that lead to a path.
struct Fact {
  Word word;
  Integer max;

  friend bool operator==(const Fact&, const Fact&) = default;
};
using Facts = std::vector<Fact>;

/// WebAssembly's integer arithmetic on a network. Each word stays in the form in which it was
/// computed, a congruent sum or bits, until an instruction needs the other form.
class Words {
 public:
  explicit Words(Network& network) : network_(network), forms_(1) {}

  [[nodiscard]] static Word constant(std::uint64_t value, unsigned width);
  Word of(const Linear& congruent, unsigned width);
  Word of(Bits bits, unsigned width);  ///< requires at most `width` bits
  Word of(Bit bit) { return of(Bits{bit}, 32); }
  /// Creates a word from an input wire, and constrains the input to fit in `bits` bits.
  Word input(Wire wire, unsigned bits, unsigned width);

  /// Returns the unsigned value, from 0 to 2^width - 1.
  Linear number(Word word);
  /// Returns the signed value, from -2^(width-1) to 2^(width-1) - 1.
  Linear signed_number(Word word);
  Bits bits(Word word);
  Bit is_true(Word word);
  /// Returns an upper bound on number(word), without adding wires.
  [[nodiscard]] Integer upper_bound(Word word) const;
  /// Returns the sum that is congruent to an unknown word, or null if there is none yet.
  [[nodiscard]] const Linear* sum_if_any(Word word) const {
    const std::optional<Linear>& sum = forms_[word.unknown].sum;
    return sum ? &*sum : nullptr;
  }
  /// Returns the Word::unknown index that the next new word will get.
  [[nodiscard]] std::uint32_t count() const { return static_cast<std::uint32_t>(forms_.size()); }
  /// Returns the bound that `condition` implies, if there is one.
  [[nodiscard]] std::optional<Fact> implied(Bit condition) const;
  /// Returns a sum that equals number(word) if the facts hold. Its bounds may be tighter, and they
  /// hold in every witness.
  Linear bounded(Word word, const Facts& facts);

  Word choose(Bit bit, Word yes, Word no);
  /// Returns the table entry that `index` selects, or an arbitrary entry if it is out of range.
  Word look_up(const Bits& index, const std::vector<Word>& table);

  /// Applies an instruction and appends its possible traps to `traps`. Unary instructions use `a`.
  Word apply(Operation operation, Word a, Word b, std::vector<Trap>& traps);
  Word wrap(Word word);  ///< i32.wrap_i64
  /// Sign-extends or zero-extends the lowest `from` bits to `width` bits.
  Word extend(Word word, unsigned from, bool is_signed, unsigned width);
  /// Returns the number formed by the `count` bits that start at bit `begin`.
  Linear part(Word word, unsigned begin, unsigned count);

 private:
  struct Choice {
    Bit bit;
    Word yes;
    Word no;
  };
  /// The available representations of a word. At least one is present.
  struct Form {
    std::optional<Linear> sum = {};  ///< congruent to the word modulo 2^width
    std::optional<Bits> bits = {};   ///< without leading zeros
    std::optional<Choice> choice = {};
  };

  /// The unsigned comparison `less < more` that a wire represents.
  struct Comparison {
    Word less;
    Word more;
    bool negated;  ///< true if the comparison holds when the wire is zero
  };

  Word add_form(Form form, unsigned width);
  Bit is_less(Word a, Word b);
  Bit canonical_comparison(Bit bit, Word yes, Word no);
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
  std::deque<Form> forms_;  ///< indexed by Word::unknown; element 0 is unused
  std::unordered_map<Wire, Comparison> comparisons_;
};

}  // namespace vcp::wasm2r1cs
