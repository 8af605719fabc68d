// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "r1cs/inference.hpp"
#include "words.hpp"

namespace vcp::wasm2r1cs {

/// The operations of Words, refined by what is known on a path. Each result equals that of Words in
/// every run that takes the path, and is a constant if its range contains a single value.
///
/// Revision 1 of the compiler infers nothing: each method then does exactly what Words does.
class PathWords {
 public:
  PathWords(Network& network, Words& words, bool infers)
      : words_(words), inference_(network, words), infers_(infers) {}

  [[nodiscard]] bool infers() const { return infers_; }

  /// Records an upper bound on an input. The caller must enforce it with a constraint.
  void declare_upper_bound(Word input, Integer max);

  Word apply(Operation operation, Word a, Word b, const Knowledge& known, std::vector<Trap>& traps);
  Word wrap(Word word, const Knowledge& known);
  Word extend(Word word, unsigned from, bool is_signed, unsigned width, const Knowledge& known);

  /// The two outcomes of a condition. `bit` is a constant if one of them is impossible.
  struct Fork {
    Bit bit;
    Knowledge yes = {};
    Knowledge no = {};
  };
  Fork fork(Word condition, const Knowledge& known);
  Word select(Word condition, Word yes, Word no, const Knowledge& known);

  /// Chooses between the values that a word has on two merging paths.
  Word merge(Bit bit, Word yes, const Knowledge& if_yes, Word no, const Knowledge& if_no);
  Knowledge join(const Knowledge& a, const Knowledge& b) { return inference_.join(a, b); }

  /// Returns the word as a constant if it can have only one value.
  Word settle(Word word, const Knowledge& known);
  Range range(Word word, const Knowledge& known);
  Range range_of_sum(Word a, Word b, const Knowledge& known);

  /// Returns a word that equals `word` whenever `word` is in `range`. The result has only as many
  /// bits as the range needs, so it stays close to the range in every witness.
  Word narrow(Word word, const Range& range);

  /// Returns whether a condition's operands have so few values that a loop could iterate over them.
  bool tests_small_numbers(Word condition, const Knowledge& known);

 private:
  /// Records the origin and range of `word` unless it is older than `first_new`. Returns the word,
  /// or a constant if the range contains a single value.
  Word define(Word word, std::uint32_t first_new, Inference::Origin origin, const Range& range);
  Range range_of(Operation operation, Word a, Word b, const Inference::Origin& origin,
                 const Knowledge& known);
  std::optional<Range> range_of_midpoint(Word low, Word step, const Knowledge& known);
  std::optional<Range> range_of_remainder(const Affine& sum, const Knowledge& known);
  std::optional<Range> range_if_kept(Word value, Word mask, const Knowledge& known);

  Words& words_;
  Inference inference_;
  bool infers_;
};

}  // namespace vcp::wasm2r1cs
