// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>

namespace vcp::wasm {

/// The place of a directory in a tree whose subtrees can move. Every operation takes amortized
/// logarithmic time, whereas following the parents would take a step for each level.
///
/// A tree is kept as a sequence of brackets, with a pair for each directory that encloses those of
/// its descendants (an Euler tour). The sequence is a splay tree, as in Sleator and Tarjan's
/// "Self-adjusting binary search trees". Queries rearrange it, so they are not thread-safe either.
class Ancestry {
 public:
  /// Creates the root of a tree of its own.
  Ancestry();

  /// Leaves the tree. Each child becomes a root.
  ~Ancestry();

  Ancestry(const Ancestry&) = delete;
  Ancestry& operator=(const Ancestry&) = delete;

  /// Becomes a child of `parent`, which must not be within this, and keeps its own descendants.
  void move_below(Ancestry& parent);

  /// Returns true if this is `other` or one of its descendants.
  [[nodiscard]] bool is_within(Ancestry& other);

 private:
  /// A node of the splay tree.
  struct Bracket {
    Bracket* parent = nullptr;
    std::array<Bracket*, 2> children{};  ///< the brackets before it, and those after it

    [[nodiscard]] std::size_t side_in_parent() const;
    void adopt(std::size_t side, Bracket* child);
    void rotate();
    void splay();
    Bracket* cut_off(std::size_t side);
    [[nodiscard]] bool precedes(Bracket& other);
  };

  static Bracket* join(Bracket* first, Bracket* second);
  void detach();

  Bracket opening_;
  Bracket closing_;
};

}  // namespace vcp::wasm
