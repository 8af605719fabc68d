// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// The key in Table::meta of the number of the last applied commit log record (8 bytes).
inline constexpr std::string_view kAppliedKey = "applied";

/// An open RocksDB database with a handle for each Table.
struct Database {
  Database() = default;
  Database(Database&& other) noexcept;
  ~Database();

  [[nodiscard]] rocksdb::ColumnFamilyHandle* operator[](Table table) const;

  std::shared_ptr<rocksdb::Env> env;  ///< keeps a custom environment alive for `db`
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> tables;
};

/// Returns RocksDB options suitable for a small server: bounded memory, log size and thread count,
/// and strict consistency checks.
[[nodiscard]] rocksdb::DBOptions database_options();

/// Creates a database with all tables in the empty directory `path`.
[[nodiscard]] Result<Database> create_database(const std::filesystem::path& path);

[[nodiscard]] Result<Database> open_database(const std::filesystem::path& path,
                                             const rocksdb::DBOptions& options);

/// Returns a batch that marks the commit log as applied up to `record`.
[[nodiscard]] Batch applied_up_to(std::uint64_t record);

/// Writes the batch to RocksDB's memtables. Used only while opening a store: unlike `ingest`, it
/// reads no table files, so a damaged file cannot prevent the store from opening.
[[nodiscard]] Result<> apply(const Database& database, const Batch& batch);

/// Flushes the memtables of all tables to table files atomically.
[[nodiscard]] Result<> flush(const Database& database);

/// Opens only Table::meta, in read-only mode. Modifies nothing on disk.
[[nodiscard]] Result<std::unique_ptr<rocksdb::DB>> open_meta(const std::filesystem::path& path,
                                                             const rocksdb::DBOptions& options);

/// Converts a RocksDB status to an error prefixed with `what`. The code is `no_space` for a full
/// disk, `io` for other system errors, and `corrupt` only for damaged or missing files.
[[nodiscard]] Error to_error(const rocksdb::Status& status, std::string_view what);

[[nodiscard]] inline rocksdb::Slice to_slice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

}  // namespace vcp::store
