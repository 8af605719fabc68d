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

/// The column family of each Table. The first one is there in every RocksDB.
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
/// of the table files with the manifest. Only the text shows the cause then.
Code code_of(const rocksdb::Status& status, std::string_view message) {
  if (status.IsNoSpace() || mentions(message, {ENOSPC, EDQUOT, EFBIG})) return Code::no_space;
  if (mentions(message, {EACCES, EPERM, EROFS, EMFILE, ENFILE, ENOMEM})) return Code::io;
  const bool is_damage = status.IsCorruption() || status.IsPathNotFound() || status.IsNotFound() ||
                         status.IsInvalidArgument() || status.IsNotSupported();
  return is_damage ? Code::corrupt : Code::io;
}

Error not_opened(const rocksdb::Status& status, const std::filesystem::path& path) {
  return to_error(status, "the store in " + path.string() + " does not open");
}

/// Calls `open` with the out parameter that this RocksDB expects: version 11 takes only a pointer
/// to a unique_ptr, and versions before 10 only a pointer to a raw pointer.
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
    status.PermitUncheckedError();  // frees the handle whatever it says
  }
}

rocksdb::ColumnFamilyHandle* Database::operator[](Table table) const {
  return tables.at(std::to_underlying(table));
}

rocksdb::DBOptions database_options() {
  // Never destroyed: a database may outlive every static object.
  static rocksdb::Env* const env = keeping_ingested_files(rocksdb::FileSystem::Default()).release();
  rocksdb::DBOptions options;
  options.env = env;
  options.create_missing_column_families = true;  // of later versions; lost ones are noticed before
  // Of stores from before format 9. A record torn at the end was never acknowledged; damage before
  // the end is refused.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  // All tables reach their files together, so that `meta` says how far all of them go.
  options.atomic_flush = true;
  options.paranoid_checks = true;
  options.max_bgerror_resume_count = 0;
  options.listeners.push_back(std::make_shared<StayFailed>());
  options.info_log = std::make_shared<InfoLog>();

  options.allow_fallocate = false;  // a disk is full when it is, not some megabytes of log later
  options.max_background_jobs = 2;
  options.bytes_per_sync = kMiB;  // table files reach the disk bit by bit, so no sync waits long

  options.max_manifest_file_size = kMaxManifestBytes;
  options.max_open_files = kOpenFiles;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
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
