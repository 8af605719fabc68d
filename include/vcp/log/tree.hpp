// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/merkle.hpp"
#include "vcp/log/tile.hpp"

namespace vcp::log {

/// A tile to be stored, in the form that `Tile::parse` reads. Replaces any tile with the same id.
struct StoredTile {
  TileId id;
  std::string bytes;
};

/// An append-only Merkle tree. Only its right edge is in memory: one incomplete tile of less than 9
/// KB per level, and four levels suffice for four billion leaves.
///
/// Appending yields tiles to store: a leaf tile once it is complete, and higher tiles whenever they
/// grow, which is every 256 leaves. An incomplete leaf tile is not stored, because it can be
/// recomputed from the entries.
///
/// A value type: a copy is a snapshot from which any thread can create proofs.
class Tree {
 public:
  /// Creates an empty tree.
  Tree() = default;

  /// Restores a tree of `size` leaves. `last_leaves` holds the hashes of the last `size % 256`
  /// leaves, and `read` returns stored tiles. Fails with the error of `read`, or with `corrupt`.
  [[nodiscard]] static Result<Tree> restore(std::uint64_t size, std::span<const Digest> last_leaves,
                                            const ReadTile& read);

  [[nodiscard]] std::uint64_t size() const { return size_; }

  [[nodiscard]] TreeHead head() const;

  /// Appends leaf hashes, and returns the tiles that must be stored together with the entries.
  /// Costs two hashes per leaf.
  [[nodiscard]] std::vector<StoredTile> append(std::span<const Digest> leaves);

  /// Returns a function that reads any tile of the tree: the right edge from memory, and the rest
  /// through `stored`. The tree must outlive the function.
  [[nodiscard]] ReadTile tiles(ReadTile stored) const;

 private:
  void push(const Digest& leaf, std::vector<StoredTile>& written);

  std::uint64_t size_ = 0;
  std::array<Tile, kTileLevels> edge_;  // the incomplete tile of each level
};

}  // namespace vcp::log
