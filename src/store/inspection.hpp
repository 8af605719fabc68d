// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "commit_log.hpp"
#include "rocks_database.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// The version of everything below the store's directory, one byte in Table::meta. It rises with
/// each release that writes what the one before cannot read.
inline constexpr std::string_view kFormatKey = "format";

/// Also in Table::meta. A store without it is from before format 9: its last commits are in
/// RocksDB's own logs.
inline constexpr std::string_view kSecretKey = "log_secret";

inline constexpr std::uint8_t kFormat = 10;
inline constexpr std::uint8_t kOldestFormat = 6;  ///< release 0.1.0

/// Whether that record of Table::meta is the store's own and not the mesh's.
[[nodiscard]] inline bool is_of_store(std::string_view key) {
  return key == kFormatKey || key == kSecretKey || key == kAppliedKey;
}

/// What a store holds, found out before it is opened for writing.
struct Inspection {
  std::uint8_t format = kFormat;
  std::optional<LogSecret> secret;  ///< of our log; a store of an older format has none
  std::uint64_t applied = 0;        ///< the last record of that log in the table files
  std::uint64_t stored = 0;         ///< the last commit in the table files
  std::uint64_t last = 0;           ///< the last commit in tables and logs, before any hole
  std::uint64_t log = 0;            ///< RocksDB's newest log with a record; 0 if there was none
  bool hole = false;  ///< commits after `last` are missing, although later ones are there
};

/// Reads Table::meta and all logs, ours in the directory `log`, and changes nothing. Fails if the
/// format is unknown, or with what RocksDB refuses under these options.
[[nodiscard]] Result<Inspection> inspect(const std::filesystem::path& store,
                                         const std::filesystem::path& log,
                                         rocksdb::DBOptions options);

/// Writes kFormat and the secret, durably.
[[nodiscard]] Result<> write_format(const Database& database, const LogSecret& secret);

/// Whether the logs from that one on are whole but for their very last record. Older ones may have
/// come back after a power cut, and count no more.
[[nodiscard]] Result<bool> ends_unfinished(const std::filesystem::path& store, std::uint64_t log);

/// The last commit that an open store shows; 0 if there is none.
[[nodiscard]] Result<std::uint64_t> stored_commit(rocksdb::DB& db);

}  // namespace vcp::store
