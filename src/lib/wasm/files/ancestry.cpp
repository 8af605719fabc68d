// SPDX-License-Identifier: Apache-2.0
#include "ancestry.hpp"

#include <utility>

namespace vcp::wasm {
namespace {

constexpr std::size_t kBefore = 0;
constexpr std::size_t kAfter = 1;

}  // namespace

Ancestry::Ancestry() { opening_.adopt(kAfter, &closing_); }

// The children stay side by side in one sequence, where nothing encloses them.
Ancestry::~Ancestry() {
  detach();
  opening_.cut_off(kAfter);
  closing_.cut_off(kBefore);
}

void Ancestry::move_below(Ancestry& parent) {
  detach();
  Bracket* const rest = parent.opening_.cut_off(kAfter);
  opening_.splay();
  join(join(&parent.opening_, &opening_), rest);
}

bool Ancestry::is_within(Ancestry& other) {
  return this == &other || (other.opening_.precedes(opening_) && opening_.precedes(other.closing_));
}

/// Makes the pair of brackets, and all between them, a sequence of its own.
void Ancestry::detach() {
  Bracket* const before = opening_.cut_off(kBefore);
  join(before, closing_.cut_off(kAfter));
}

/// Concatenates two sequences, each given by its root or by null, and returns the new root.
Ancestry::Bracket* Ancestry::join(Bracket* first, Bracket* second) {
  if (first == nullptr) return second;
  while (first->children[kAfter] != nullptr) first = first->children[kAfter];
  first->splay();
  first->adopt(kAfter, second);
  return first;
}

std::size_t Ancestry::Bracket::side_in_parent() const {
  return parent->children[kAfter] == this ? kAfter : kBefore;
}

void Ancestry::Bracket::adopt(std::size_t side, Bracket* child) {
  children[side] = child;
  if (child != nullptr) child->parent = this;
}

/// Takes the place of the parent, and keeps the order of the sequence.
void Ancestry::Bracket::rotate() {
  Bracket* const above = parent;
  const std::size_t side = side_in_parent();
  parent = nullptr;
  if (above->parent != nullptr) above->parent->adopt(above->side_in_parent(), this);
  above->adopt(side, children[1 - side]);
  adopt(1 - side, above);
}

/// Becomes the root, in a way that roughly halves the depth of the brackets on the way.
void Ancestry::Bracket::splay() {
  while (parent != nullptr) {
    if (parent->parent != nullptr) {
      (side_in_parent() == parent->side_in_parent() ? parent : this)->rotate();
    }
    rotate();
  }
}

/// Becomes the root, and removes all brackets on one side. Returns their root, or null.
Ancestry::Bracket* Ancestry::Bracket::cut_off(std::size_t side) {
  splay();
  Bracket* const part = std::exchange(children[side], nullptr);
  if (part != nullptr) part->parent = nullptr;
  return part;
}

/// Returns true if `other` comes later in the same sequence.
bool Ancestry::Bracket::precedes(Bracket& other) {
  splay();
  other.splay();
  // If the second splay has displaced this from the root, it is at most two levels down.
  for (const Bracket* at = this; at->parent != nullptr; at = at->parent) {
    if (at->parent == &other) return at->side_in_parent() == kBefore;
  }
  return false;
}

}  // namespace vcp::wasm
