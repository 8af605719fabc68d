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

/// In Table::meta: the number of the last record of our log that was applied (8 bytes).
inline constexpr std::string_view kAppliedKey = "applied";

/// A RocksDB that is open, with a handle for each Table.
struct Database {
  Database() = default;
  Database(Database&& other) noexcept;
  ~Database();

  [[nodiscard]] rocksdb::ColumnFamilyHandle* operator[](Table table) const;

  std::shared_ptr<rocksdb::Env> env;  ///< keeps the environment of `db` alive, if it has its own
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> tables;
};

/// RocksDB as a small server wants it: bounded in memory, log size and threads, and refusing what
/// does not check out.
[[nodiscard]] rocksdb::DBOptions database_options();

[[nodiscard]] Result<Database> open_database(const std::filesystem::path& path,
                                             const rocksdb::DBOptions& options);

/// The write that records how much of our log the table files cover.
[[nodiscard]] Batch applied_up_to(std::uint64_t record);

/// Puts the batch into RocksDB's in-memory tables. Only for opening a store: unlike `ingest` it
/// reads no table files, so a damaged one does not prevent that.
[[nodiscard]] Result<> apply(const Database& database, const Batch& batch);

/// Writes all that is in memory to table files, all tables together.
[[nodiscard]] Result<> flush(const Database& database);

/// Opens Table::meta alone, for reading; nothing on disk changes.
[[nodiscard]] Result<std::unique_ptr<rocksdb::DB>> open_meta(const std::filesystem::path& path,
                                                             const rocksdb::DBOptions& options);

/// Returns `what` with RocksDB's message. The code is `no_space` for a full disk, `io` for any
/// other refusal by the system, and `corrupt` only for damaged or missing files.
[[nodiscard]] Error to_error(const rocksdb::Status& status, std::string_view what);

[[nodiscard]] inline rocksdb::Slice to_slice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

}  // namespace vcp::store
