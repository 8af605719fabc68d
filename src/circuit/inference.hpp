// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "affine.hpp"
#include "range.hpp"
#include "words.hpp"

namespace vcp::circuit {

/// What the conditions that lead to a path imply for its words.
struct Knowledge {
  struct Bound {
    Affine::Parts sum;
    Range range;
  };
  /// An order of two unknown words. It is kept because a later bound on one also bounds the other.
  struct Relation {
    Word less;
    Word more;
    bool is_signed;
    Integer gap;

    friend bool operator==(const Relation&, const Relation&) = default;
  };

  std::vector<Bound> bounds = {};
  std::vector<Relation> relations = {};
  /// The ranges recorded for words from this one on already take all of the above into account.
  std::uint32_t fresh = 0;
};

/// Infers the ranges of words from how they were computed and from the conditions of a path.
///
/// A range holds only in runs that take the path. Unlike the bounds of a Linear, it says nothing
/// about other witnesses, so it must never size a decomposition into bits. A word belongs to the
/// path that computed it and to the paths that continue that one; a merge makes a new word.
class Inference {
 public:
  /// How a word was computed.
  struct Origin {
    enum class Kind : std::uint8_t {
      opaque,     ///< nothing is recorded but its range
      affine,     ///< `sum`
      operation,  ///< `operation` of `a` and `b`
      selection,  ///< `a` unless `condition` is zero, else `b`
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

  /// Records the origin and the range of a word that has just been made.
  void define(Word word, Origin origin, const Range& range);

  /// Describes an instruction as an affine form if it is one.
  [[nodiscard]] Origin origin_of(Operation operation, Word a, Word b) const;
  /// Returns a + factor * b as an affine form, if that is short enough.
  [[nodiscard]] std::optional<Affine> combine(Word a, Word b, std::int64_t factor) const;
  [[nodiscard]] const Origin& origin(Word word) const;

  Range range(Word word, const Knowledge& known);
  Range range(const Affine& sum, const Knowledge& known);

  /// Returns what is known if the word is true, or zero. Returns nothing if it cannot be.
  std::optional<Knowledge> assume(Word condition, bool is_true, Knowledge known);
  /// Returns what is known after two paths have met.
  Knowledge join(const Knowledge& a, const Knowledge& b);

 private:
  struct Definition {
    Origin origin;
    Range range;
  };

  [[nodiscard]] Affine form(Word word) const;
  [[nodiscard]] Range recorded(Word word) const;
  /// Counts a step against `fuel_`. Returns false if none is left.
  bool spend();

  Range look_up(Word word, const Knowledge& known);
  Range look_up(const Affine& sum, const Knowledge& known);
  Range recompute(Word word, const Knowledge& known);

  // Each of these adds to what is known, and returns false on finding a contradiction.
  bool confine(Word word, const Range& allowed, Knowledge& known);
  bool confine(const Affine& sum, const Range& allowed, Knowledge& known);
  bool confine_operands(Word word, const Range& result, Knowledge& known);
  bool confine_comparison(const Origin& comparison, bool holds, Knowledge& known);
  bool confine_order(const Knowledge::Relation& relation, Knowledge& known);
  void remember(const Affine& sum, const Range& range, Knowledge& known) const;

  Network& network_;
  const Words& words_;
  std::unordered_map<std::uint32_t, Definition> definitions_;  ///< by Word::unknown
  unsigned fuel_ = 0;   ///< words that the current query may still visit
  unsigned depth_ = 0;  ///< of calls of `confine`
};

}  // namespace vcp::circuit
