// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/merkle.hpp"

/// The tiled form of the tree, as in C2SP tlog-tiles. A tile holds up to 256 consecutive hashes
/// from one height of the tree, and consecutive tile levels are 8 apart in height.
namespace vcp::log {

inline constexpr std::uint32_t kTileHeight = 8;
inline constexpr std::uint32_t kTileWidth = 1U << kTileHeight;
inline constexpr std::uint32_t kTileLevels = 64 / kTileHeight;  ///< enough for 2^64 leaves

/// The tile at `level` that begins with node `index` * 256 of height `level` * 8.
struct TileId {
  std::uint8_t level = 0;
  std::uint64_t index = 0;

  friend auto operator<=>(const TileId&, const TileId&) = default;
};

/// Returns the number of hashes in a tile of a tree with `size` leaves, from 0 (does not exist) to
/// 256 (complete). For a leaf tile, this is also the number of entries in the matching bundle.
[[nodiscard]] std::uint32_t tile_width(TileId id, std::uint64_t size);

/// The path of a tile or entry bundle, relative to the log's prefix.
struct TilePath {
  std::optional<std::uint8_t> level = {};  ///< nullopt for an entry bundle
  std::uint64_t index = 0;
  std::uint32_t width = kTileWidth;  ///< 1 to 256; below 256, the tile or bundle is partial

  /// Returns the tile's id. For a bundle, this is the tile that holds the hashes of its entries.
  [[nodiscard]] TileId id() const { return {level.value_or(0), index}; }

  friend bool operator==(const TilePath&, const TilePath&) = default;
};

/// Formats a path, such as "tile/0/x001/x234/067.p/8" or "tile/entries/000".
[[nodiscard]] std::string to_string(const TilePath& path);

/// Parses a path. Accepts only the output of `to_string`, with levels 0 to 63.
[[nodiscard]] std::optional<TilePath> parse_tile_path(std::string_view text);

/// The hashes of a complete or partial tile.
///
/// Also caches the nodes at height 4, of which a complete tile has 16. Computing any node in the
/// tile then takes at most 15 hashes, at the cost of 6% more storage.
class Tile {
 public:
  /// Parses the output of `served` or `stored`. Fails with `corrupt` unless the input is 1 to 256
  /// hashes, or a complete tile in stored form.
  [[nodiscard]] static Result<Tile> parse(std::string_view bytes);

  [[nodiscard]] std::uint32_t width() const { return static_cast<std::uint32_t>(row_.size()); }
  [[nodiscard]] bool complete() const { return width() == kTileWidth; }

  /// Appends a hash. The tile must not be complete.
  void push(const Digest& hash);

  /// Returns the root over the 2^`height` hashes that start at `index << height`. All of them must
  /// be present, and `height` must be 0 to 8.
  [[nodiscard]] Digest node(std::uint32_t height, std::uint64_t index) const;

  /// Returns the first `width` hashes, as sent to clients. `width` must not exceed `width()`.
  [[nodiscard]] std::string served(std::uint32_t width) const;

  /// Returns the on-disk form: all hashes, followed in a complete tile by the nodes at height 4.
  /// Clients receive the first 8,192 bytes.
  [[nodiscard]] std::string stored() const;

 private:
  std::vector<Digest> row_;
  std::vector<Digest> upper_row_;
};

/// Returns a tile that is at least as wide as the path specifies. Never called for bundles.
using ReadTile = std::function<Result<Tile>(const TilePath&)>;

/// Returns a function that reads the nodes of a tree of `size` leaves from its tiles, and fails
/// with `corrupt` if a tile is too narrow. It caches the last tile of each level, so create one per
/// proof. Not thread-safe.
[[nodiscard]] ReadNode nodes_in_tiles(std::uint64_t size, ReadTile read);

/// Encodes an entry bundle as sent to clients: each entry is prefixed with its length as a 16-bit
/// big-endian number. The entries are receipt digests.
[[nodiscard]] std::string entry_bundle(std::span<const Digest> entries);

/// Parses a bundle. Fails with `malformed` unless it has 1 to 256 entries of 32 bytes.
[[nodiscard]] Result<std::vector<Digest>> parse_entry_bundle(std::string_view bytes);

}  // namespace vcp::log
