// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/env.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// RocksDB's list of table files as it was at some time: a file that only grows, until another
/// with a higher number takes its place.
struct Manifest {
  std::uint64_t number = 0;
  std::uint64_t size = 0;
  Digest digest{};  ///< of the first `size` bytes
};

/// The list that the database in `store` uses now; synced, so that it is never shorter later.
[[nodiscard]] Result<Manifest> read_manifest(const std::filesystem::path& store);

/// Whether the list begins with what was there when `known` was read, or is a newer one; `corrupt`
/// if not. RocksDB itself takes a list that is cut for one that was never longer, and then leaves
/// out, and deletes, the table files that are not in it.
[[nodiscard]] Result<> check_manifest(const std::filesystem::path& store, const Manifest& known);

/// The part of a manifest from its first invalid record on.
struct InvalidTail {
  std::filesystem::path file;
  std::uint64_t begin = 0;
};

/// Finds the invalid tail of the manifest in use, if it has one. Valid records may follow an
/// invalid one: RocksDB writes a record for each table before it syncs, and a power failure can
/// lose any of their sectors.
[[nodiscard]] Result<std::optional<InvalidTail>> find_invalid_tail(
    const std::filesystem::path& store);

/// Returns an environment in which the manifest ends before `tail`, and that is otherwise `base`.
/// The file is not changed, so a store that is then refused stays as it was. RocksDB begins a new
/// manifest when it opens a database for writing.
[[nodiscard]] std::unique_ptr<rocksdb::Env> hiding(const InvalidTail& tail,
                                                   const rocksdb::Env& base);

}  // namespace vcp::store
