// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

namespace vcp {

/// A sorted set of ids, optimised for insertion in increasing order. The ids are stored in blocks
/// to keep the memory overhead low.
template <class Id>
class IdSequence {
 public:
  [[nodiscard]] bool empty() const { return blocks_.empty(); }
  [[nodiscard]] std::size_t size() const { return size_; }

  /// Returns the smallest id. The set must not be empty.
  [[nodiscard]] const Id& front() const { return blocks_.front().front(); }

  void insert(const Id& id) {
    if (blocks_.empty() || blocks_.back().back() < id) return append(id);
    const auto block = block_of(id);
    const auto at = std::ranges::lower_bound(*block, id);
    if (at != block->end() && *at == id) return;
    if (block->size() == kBlock) {
      split(block);
      return insert(id);
    }
    block->insert(at, id);
    ++size_;
  }

  void erase(const Id& id) {
    if (blocks_.empty()) return;
    const auto block = block_of(id);
    const auto at = std::ranges::lower_bound(*block, id);
    if (at == block->end() || *at != id) return;
    block->erase(at);
    --size_;
    if (block->empty()) {
      blocks_.erase(block);
    } else if (block == blocks_.begin() || !join(std::prev(block))) {
      join(block);
    }
  }

  /// Returns the number of ids that are smaller than `id`.
  [[nodiscard]] std::size_t count_before(const Id& id) const {
    std::size_t before = 0;
    for (const Block& block : blocks_) {
      if (!(block.back() < id)) {
        const auto at = std::ranges::lower_bound(block, id);
        return before + static_cast<std::size_t>(at - block.begin());
      }
      before += block.size();
    }
    return before;
  }

  /// Calls `visit(id)` in increasing order until it returns false.
  template <class Visit>
  void ascend(Visit visit) const {
    for (const Block& block : blocks_) {
      if (!std::ranges::all_of(block, visit)) return;
    }
  }

  /// Calls `visit(id)` in decreasing order until it returns false. If `before` is not null, starts
  /// below `*before`.
  template <class Visit>
  void descend(const Id* before, Visit visit) const {
    auto block = blocks_.end();
    if (before) block = std::ranges::lower_bound(blocks_, *before, {}, first_of);
    while (block != blocks_.begin()) {
      --block;
      const auto end = before ? std::ranges::lower_bound(*block, *before) : block->end();
      for (auto id = end; id != block->begin();) {
        if (!visit(*--id)) return;
      }
    }
  }

 private:
  static constexpr std::size_t kBlock = 256;
  using Block = std::vector<Id>;
  using Place = typename std::vector<Block>::iterator;

  static const Id& first_of(const Block& block) { return block.front(); }

  /// Returns the last block that starts at or before `id`, or the first block if there is none.
  Place block_of(const Id& id) {
    const auto after = std::ranges::upper_bound(blocks_, id, {}, first_of);
    return after == blocks_.begin() ? after : std::prev(after);
  }

  void append(const Id& id) {
    if (blocks_.empty() || blocks_.back().size() == kBlock) blocks_.emplace_back();
    blocks_.back().push_back(id);
    ++size_;
  }

  void split(Place block) {
    const auto middle = block->begin() + kBlock / 2;
    Block upper(middle, block->end());
    block->erase(middle, block->end());
    blocks_.insert(std::next(block), std::move(upper));
  }

  /// Merges `block` with the next block if together they fit in half a block. This avoids wasting
  /// memory on nearly empty blocks after many removals.
  bool join(Place block) {
    const auto next = std::next(block);
    if (next == blocks_.end() || block->size() + next->size() > kBlock / 2) return false;
    block->insert(block->end(), next->begin(), next->end());
    blocks_.erase(next);
    return true;
  }

  std::vector<Block> blocks_;  // no block is empty
  std::size_t size_ = 0;
};

}  // namespace vcp
