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

/// A fingerprint of RocksDB's manifest, its list of table files, at some point in time. A manifest
/// is append-only until one with a higher number replaces it.
struct Manifest {
  std::uint64_t number = 0;
  std::uint64_t size = 0;
  Digest digest{};  ///< the SHA-256 of the first `size` bytes
};

/// Reads the current manifest of `store`, and syncs it so that a crash cannot make it shorter.
[[nodiscard]] Result<Manifest> read_manifest(const std::filesystem::path& store);

/// Checks that the current manifest extends `known` or has a higher number, and fails with
/// `corrupt` otherwise. RocksDB itself cannot detect a truncated manifest: it would ignore the
/// table files that are no longer listed, and then delete them.
[[nodiscard]] Result<> check_manifest(const std::filesystem::path& store, const Manifest& known);

/// The part of a manifest that starts at its first invalid record.
struct InvalidTail {
  std::filesystem::path file;
  std::uint64_t begin = 0;
};

/// Finds the invalid tail of the manifest in use, if it has one. Valid records may follow an
/// invalid one: RocksDB writes a record for each table before it syncs, and a power failure can
/// lose any of their sectors.
[[nodiscard]] Result<std::optional<InvalidTail>> find_invalid_tail(
    const std::filesystem::path& store);

/// Returns a wrapper around `base` in which the manifest appears to end before `tail`. The file is
/// not modified, so the store remains unchanged if it is then rejected. RocksDB starts a new
/// manifest when it opens a database for writing.
[[nodiscard]] std::unique_ptr<rocksdb::Env> make_tail_hiding_env(const InvalidTail& tail,
                                                                 const rocksdb::Env& base);

}  // namespace vcp::store
