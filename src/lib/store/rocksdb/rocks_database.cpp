// SPDX-License-Identifier: Apache-2.0
#include "rocks_database.hpp"

#include <rocksdb/convenience.h>
#include <rocksdb/file_system.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <initializer_list>
#include <string>
#include <system_error>
#include <utility>

#include "ingestion.hpp"
#include "rocks_events.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/check.hpp"

namespace vcp::store {
namespace {

constexpr std::size_t kMiB = 1 << 20;
constexpr std::size_t kBlockCacheBytes = 64 * kMiB;
constexpr std::size_t kMaxManifestBytes = kMiB;
constexpr int kOpenFiles = 512;
constexpr int kFilterBitsPerKey = 10;

/// The column family name of each Table. The first one exists in every RocksDB database.
constexpr std::array<const char*, kTables> kNames = {
    "default",     "nodes",     "active",   "finished", "by_owner",    "dead",
    "tokens",      "modules",   "blobs",    "content",  "idempotency", "events",
    "log_entries", "log_tiles", "circuits", "proofs",   "fl_jobs",     "fl_rounds",
    "fl_updates",  "receipts",  "by_tag",   "sets",     "set_tasks",   "equal"};

rocksdb::CompressionType compression() {
  const std::vector<rocksdb::CompressionType> supported = rocksdb::GetSupportedCompressions();
  const bool has_lz4 = std::ranges::find(supported, rocksdb::kLZ4Compression) != supported.end();
  return has_lz4 ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
}

rocksdb::ColumnFamilyOptions column_family_options() {
  rocksdb::BlockBasedTableOptions table;
  // Releases contain RocksDB 7.8, which cannot read the default format of later versions.
  table.format_version = 5;
  table.block_cache = rocksdb::NewLRUCache(kBlockCacheBytes);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kFilterBitsPerKey));
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;

  rocksdb::ColumnFamilyOptions options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options.level_compaction_dynamic_level_bytes = true;
  options.compression = compression();
  return options;
}

std::vector<rocksdb::ColumnFamilyDescriptor> column_families() {
  const rocksdb::ColumnFamilyOptions options = column_family_options();
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (const char* name : kNames) families.emplace_back(name, options);
  return families;
}

bool mentions(std::string_view message, std::initializer_list<int> errors) {
  return std::ranges::any_of(errors, [message](int error) {
    return message.contains(std::generic_category().message(error));
  });
}

/// RocksDB reports some failed system calls as corruption, for example when it compares the sizes
/// of the table files with the manifest. In those cases, only the message reveals the cause.
Code code_of(const rocksdb::Status& status, std::string_view message) {
  if (status.IsNoSpace() || mentions(message, {ENOSPC, EDQUOT, EFBIG})) return Code::no_space;
  if (mentions(message, {EACCES, EPERM, EROFS, EMFILE, ENFILE, ENOMEM})) return Code::io;
  const bool is_damage = status.IsCorruption() || status.IsPathNotFound() || status.IsNotFound() ||
                         status.IsInvalidArgument() || status.IsNotSupported();
  return is_damage ? Code::corrupt : Code::io;
}

Error not_opened(const rocksdb::Status& status, const std::filesystem::path& path) {
  return to_error(status, "the store in " + path.string() + " cannot be opened");
}

/// Calls `open` with the output parameter that this RocksDB version expects. Version 11 accepts
/// only a pointer to a unique_ptr, and versions before 10 accept only a pointer to a raw pointer.
template <class Open>
rocksdb::Status open_into(std::unique_ptr<rocksdb::DB>& owner, Open open) {
#if ROCKSDB_MAJOR >= 10
  return open(&owner);
#else
  rocksdb::DB* db = nullptr;
  rocksdb::Status status = open(&db);
  owner.reset(db);
  return status;
#endif
}

}  // namespace

Database::Database(Database&& other) noexcept
    : env(std::move(other.env)), db(std::move(other.db)), tables(std::exchange(other.tables, {})) {}

Database::~Database() {
  for (rocksdb::ColumnFamilyHandle* table : tables) {
    const rocksdb::Status status = db->DestroyColumnFamilyHandle(table);
    status.PermitUncheckedError();  // the handle is freed regardless of the status
  }
}

rocksdb::ColumnFamilyHandle* Database::operator[](Table table) const {
  return tables.at(std::to_underlying(table));
}

rocksdb::DBOptions database_options() {
  // Never destroyed: a database may outlive every static object.
  static rocksdb::Env* const env = make_ingestion_env(rocksdb::FileSystem::Default()).release();
  rocksdb::DBOptions options;
  options.env = env;
  // Adds tables introduced by later versions. Lost tables are detected before this point.
  options.create_missing_column_families = true;
  // For stores older than format 9. A torn last record was never acknowledged, but damage anywhere
  // else is an error.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  // Flush all tables together, so that `meta` describes the state of all of them.
  options.atomic_flush = true;
  options.paranoid_checks = true;
  options.max_bgerror_resume_count = 0;
  options.listeners.push_back(std::make_shared<DisableAutoRecovery>());
  options.info_log = std::make_shared<InfoLog>();

  options.allow_fallocate = false;  // preallocation would hide that the disk is full
  options.max_background_jobs = 2;
  options.bytes_per_sync = kMiB;  // sync table files incrementally, so that no sync stalls for long

  options.max_manifest_file_size = kMaxManifestBytes;
  options.max_open_files = kOpenFiles;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

Result<Database> create_database(const std::filesystem::path& path) {
  rocksdb::DBOptions options = database_options();
  options.create_if_missing = true;
  const std::vector<rocksdb::ColumnFamilyDescriptor> families = column_families();
  Database database;
  // Open would add the tables one by one, and write and parse all their options after each.
  rocksdb::Status status = open_into(database.db, [&](auto* db) {
    return rocksdb::DB::Open(options, path, {families.front()}, &database.tables, db);
  });
  if (status.ok()) {
    std::vector<rocksdb::ColumnFamilyHandle*> others;
    status = database.db->CreateColumnFamilies({families.begin() + 1, families.end()}, &others);
    database.tables.insert(database.tables.end(), others.begin(), others.end());
  }
  if (!status.ok()) return std::unexpected(not_opened(status, path));
  return database;
}

Result<Database> open_database(const std::filesystem::path& path,
                               const rocksdb::DBOptions& options) {
  Database database;
  const rocksdb::Status status = open_into(database.db, [&](auto* db) {
    return rocksdb::DB::Open(options, path, column_families(), &database.tables, db);
  });
  if (!status.ok()) return std::unexpected(not_opened(status, path));
  return database;
}

Batch applied_up_to(std::uint64_t record) {
  Batch batch;
  batch.put(Table::meta, kAppliedKey, [record](std::string& out) { append_u64(out, record); });
  return batch;
}

Result<> apply(const Database& database, const Batch& batch) {
  rocksdb::WriteBatch writes;
  batch.for_each([&](const Batch::Write& write) {
    rocksdb::ColumnFamilyHandle* const table = database[write.table];
    const rocksdb::Slice key = to_slice(write.key);
    const rocksdb::Status status =
        write.erase ? writes.Delete(table, key) : writes.Put(table, key, to_slice(write.value));
    VCP_CHECK(status.ok());
  });
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  const rocksdb::Status status = database.db->Write(options, &writes);
  if (!status.ok()) return std::unexpected(to_error(status, "cannot write to the store"));
  return {};
}

Result<> flush(const Database& database) {
  const rocksdb::Status status =
      database.db->Flush(rocksdb::FlushOptions(), {database.tables.begin(), database.tables.end()});
  if (!status.ok()) return std::unexpected(to_error(status, "cannot write the store's tables"));
  return {};
}

Result<std::unique_ptr<rocksdb::DB>> open_meta(const std::filesystem::path& path,
                                               const rocksdb::DBOptions& options) {
  std::unique_ptr<rocksdb::DB> meta;
  const rocksdb::Status status = open_into(meta, [&](auto* db) {
    return rocksdb::DB::OpenForReadOnly(rocksdb::Options(options, column_family_options()), path,
                                        db);
  });
  if (!status.ok()) return std::unexpected(not_opened(status, path));
  return meta;
}

Error to_error(const rocksdb::Status& status, std::string_view what) {
  const std::string message = status.ToString();
  return {.code = code_of(status, message), .message = std::string(what) + ": " + message};
}

}  // namespace vcp::store
