// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "rocksdb/commit_log.hpp"
#include "rocksdb/rocks_database.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// The key in Table::meta of the store's format version (one byte). The version increases with each
/// release that writes data that the previous release cannot read.
inline constexpr std::string_view kFormatKey = "format";

/// The key of the LogSecret in Table::meta. A store without it predates format 9, and keeps its
/// latest commits in RocksDB's write-ahead logs.
inline constexpr std::string_view kSecretKey = "log_secret";

inline constexpr std::uint8_t kFormat = 14;
inline constexpr std::uint8_t kOldestFormat = 6;  ///< release 0.1.0

/// Returns true if this key of Table::meta belongs to the store itself rather than to the mesh.
[[nodiscard]] inline bool is_store_metadata(std::string_view key) {
  return key == kFormatKey || key == kSecretKey || key == kAppliedKey;
}

/// The state of a store, determined before it is opened for writing.
struct Inspection {
  std::uint8_t format = kFormat;
  std::optional<LogSecret> secret;  ///< the commit log's secret; absent in older formats
  std::uint64_t applied = 0;        ///< the last commit log record in the table files
  std::uint64_t stored = 0;         ///< the last commit in the table files
  std::uint64_t last = 0;           ///< the last commit in tables and logs, before any hole
  std::uint64_t log = 0;            ///< RocksDB's newest log with a record; 0 if there was none
  bool hole = false;                ///< commits are missing after `last`, but later ones exist
};

/// Reads Table::meta, RocksDB's logs and the commit log in the directory `log` without modifying
/// anything. Fails if the format is unsupported or RocksDB cannot open the store with `options`.
[[nodiscard]] Result<Inspection> inspect(const std::filesystem::path& store,
                                         const std::filesystem::path& log,
                                         rocksdb::DBOptions options);

/// Durably writes kFormat and the secret.
[[nodiscard]] Result<> write_format(const Database& database, const LogSecret& secret);

/// Returns true if the only damage in RocksDB's logs, from number `log` on, is in the very last
/// record. Older logs are ignored, because deleted ones can reappear after a power failure.
[[nodiscard]] Result<bool> ends_with_torn_record(const std::filesystem::path& store,
                                                 std::uint64_t log);

/// Returns the last commit in an open database, or 0 if there is none.
[[nodiscard]] Result<std::uint64_t> stored_commit(rocksdb::DB& db);

}  // namespace vcp::store
