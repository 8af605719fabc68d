// SPDX-License-Identifier: Apache-2.0
#include "stored_log.hpp"

#include <algorithm>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

// Keys in Table::meta. An ended log's key is the prefix and its number; its value is its verifier
// keys, an empty line, and its last checkpoint.
constexpr std::string_view kNameKey = "log_name";
constexpr std::string_view kEndedPrefix = "log_ended/";
constexpr std::string_view kEndedLast = "log_ended0";  // sorts after all keys with that prefix
constexpr std::size_t kDigestBytes = sizeof(Digest::bytes);

std::string entry_key(std::uint64_t first) {
  std::string key;
  append_u64(key, first);
  return key;
}

std::string tile_key(log::TileId id) {
  std::string key(1, static_cast<char>(id.level));
  append_u64(key, id.index);
  return key;
}

std::unexpected<Error> damaged_log(std::string_view what) {
  return fail(Code::corrupt, "the receipt log is damaged: " + std::string(what));
}

}  // namespace

Result<std::optional<std::string>> StoredLog::name() const {
  return backend_.get(Table::meta, kNameKey);
}

Result<std::vector<EndedLog>> StoredLog::ended() const {
  Result<std::vector<EndedLog>> ended;
  const auto visit = [&ended](std::string_view, std::string_view record) {
    const std::size_t keys = record.find("\n\n");
    if (keys == std::string_view::npos) {
      ended = damaged_log("the record of an ended log cannot be read");
      return false;
    }
    ended->push_back({.keys = std::string(record.substr(0, keys + 1)),
                      .checkpoint = std::string(record.substr(keys + 2))});
    return true;
  };
  VCP_TRY(backend_.scan(Table::meta, kEndedPrefix, kEndedLast, store::Order::ascending, visit));
  return ended;
}

Result<log::Tree> StoredLog::tree() const {
  VCP_TRY_ASSIGN(const auto count, size());
  VCP_TRY_ASSIGN(const auto last_entries, entries(count - (count % log::kTileWidth), count));
  std::vector<Digest> leaves;
  for (const Digest& entry : last_entries) leaves.push_back(log::leaf_hash(entry.view()));
  return log::Tree::restore(count, leaves, tiles());
}

Result<std::vector<Digest>> StoredLog::entries(std::uint64_t first, std::uint64_t last) const {
  std::vector<Digest> found;
  const auto visit = [&](std::string_view, std::string_view run) {
    for (; run.size() >= kDigestBytes && found.size() < last - first;
         run.remove_prefix(kDigestBytes)) {
      std::ranges::copy(run.substr(0, kDigestBytes), found.emplace_back().bytes.begin());
    }
    return found.size() < last - first;
  };
  // A run of entries never crosses a bundle boundary, so every bundle starts with a new run.
  VCP_TRY(backend_.scan(Table::log_entries, entry_key(first), entry_key(last),
                        store::Order::ascending, visit));
  if (found.size() < last - first) return damaged_log("entries are missing");
  return found;
}

log::ReadTile StoredLog::tiles() const {
  return [&backend = backend_](const log::TilePath& path) -> Result<log::Tile> {
    VCP_TRY_ASSIGN(const auto bytes, backend.get(Table::log_tiles, tile_key(path.id())));
    if (!bytes) return damaged_log(to_string(path) + " is missing");
    return log::Tile::parse(*bytes);
  };
}

void StoredLog::put_name(store::Batch& batch, std::string_view name) {
  batch.put(Table::meta, kNameKey, name);
}

void StoredLog::put_ended(store::Batch& batch, std::uint64_t number, const EndedLog& ended) {
  std::string key(kEndedPrefix);
  append_u64(key, number);
  batch.put(Table::meta, key, ended.keys + '\n' + ended.checkpoint);
  batch.erase(Table::meta, kNameKey);
}

void StoredLog::put_entries(store::Batch& batch, std::uint64_t first,
                            std::span<const Digest> entries) {
  while (!entries.empty()) {
    const std::size_t count =
        std::min<std::size_t>(entries.size(), log::kTileWidth - (first % log::kTileWidth));
    std::string run;
    for (const Digest& entry : entries.first(count)) run += entry.view();
    batch.put(Table::log_entries, entry_key(first), run);
    entries = entries.subspan(count);
    first += count;
  }
}

void StoredLog::put_tile(store::Batch& batch, const log::StoredTile& tile) {
  batch.put(Table::log_tiles, tile_key(tile.id), tile.bytes);
}

/// Returns the number of entries, computed from the position and length of the last run.
Result<std::uint64_t> StoredLog::size() const {
  Result<std::uint64_t> count = 0;
  const auto visit = [&count](std::string_view key, std::string_view run) {
    if (key.size() == sizeof(std::uint64_t)) {
      count = read_u64(key) + (run.size() / kDigestBytes);
    } else {
      count = damaged_log("an entry has no number");
    }
    return false;
  };
  VCP_TRY(backend_.scan(Table::log_entries, "", "", store::Order::descending, visit));
  return count;
}

}  // namespace vcp::server
