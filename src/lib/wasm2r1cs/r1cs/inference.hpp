// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "affine.hpp"
#include "symbolic/range.hpp"
#include "symbolic/words.hpp"

namespace vcp::wasm2r1cs {

/// The bounds and relations on words that follow from the conditions leading to a path.
struct Knowledge {
  struct Bound {
    Affine::Parts sum;
    Range range;
  };
  /// An ordering of two unknown words, kept because a later bound on one also bounds the other.
  struct Relation {
    Word less;
    Word more;
    bool is_signed;
    Integer gap;

    friend bool operator==(const Relation&, const Relation&) = default;
  };

  std::vector<Bound> bounds = {};
  std::vector<Relation> relations = {};
  /// Words with at least this index have recorded ranges that already reflect all of the above.
  std::uint32_t fresh = 0;
};

/// Infers the ranges of words from how they were computed and from the conditions of a path.
///
/// A range holds only in runs that take the path. Unlike the bounds of a Linear, it says nothing
/// about other witnesses, so it must never determine the size of a bit decomposition. A word
/// belongs to the path that computed it and to its continuations; a merge creates a new word.
class Inference {
 public:
  /// A description of how a word was computed.
  struct Origin {
    enum class Kind : std::uint8_t {
      opaque,     ///< only the range is recorded
      affine,     ///< `sum`
      operation,  ///< `operation` applied to `a` and `b`
      selection,  ///< `a` if `condition` is non-zero, otherwise `b`
      extension,  ///< the lowest `from` bits of `a`
    };
    Kind kind = Kind::opaque;
    Operation operation = Operation::add;
    bool is_signed = false;
    unsigned from = 0;
    Word a = {};
    Word b = {};
    Word condition = {};
    Affine sum = {};
  };

  Inference(Network& network, const Words& words) : network_(network), words_(words) {}

  /// Records the origin and the range of a newly created word.
  void define(Word word, Origin origin, const Range& range);

  /// Returns the origin of an instruction's result, as an affine form if possible.
  [[nodiscard]] Origin origin_of(Operation operation, Word a, Word b) const;
  /// Returns a + factor * b as an affine form, or nothing if the form would be too large.
  [[nodiscard]] std::optional<Affine> combine(Word a, Word b, std::int64_t factor) const;
  [[nodiscard]] const Origin& origin(Word word) const;

  Range range(Word word, const Knowledge& known);
  Range range(const Affine& sum, const Knowledge& known);

  /// Returns `known` extended by the assumption that `condition` is non-zero (if `is_true`) or
  /// zero. Returns nothing if the assumption leads to a contradiction.
  std::optional<Knowledge> assume(Word condition, bool is_true, Knowledge known);
  /// Returns the knowledge that still holds after two paths merge.
  Knowledge join(const Knowledge& a, const Knowledge& b);

 private:
  struct Definition {
    Origin origin;
    Range range;
  };

  [[nodiscard]] Affine form(Word word) const;
  [[nodiscard]] Range recorded(Word word) const;
  /// Consumes one unit of `fuel_`. Returns false if none is left.
  bool spend();

  Range look_up(Word word, const Knowledge& known);
  Range look_up(const Affine& sum, const Knowledge& known);
  Range recompute(Word word, const Knowledge& known);

  // Each of these functions adds to `known`, and returns false if it finds a contradiction.
  bool confine(Word word, const Range& allowed, Knowledge& known);
  bool confine(const Affine& sum, const Range& allowed, Knowledge& known);
  bool confine_operands(Word word, const Range& result, Knowledge& known);
  bool confine_comparison(const Origin& comparison, bool holds, Knowledge& known);
  bool confine_order(const Knowledge::Relation& relation, Knowledge& known);
  void remember(const Affine& sum, const Range& range, Knowledge& known) const;

  Network& network_;
  const Words& words_;
  std::unordered_map<std::uint32_t, Definition> definitions_;  ///< keyed by Word::unknown
  unsigned fuel_ = 0;   ///< the number of words that the current query may still visit
  unsigned depth_ = 0;  ///< the recursion depth of confine()
};

}  // namespace vcp::wasm2r1cs
