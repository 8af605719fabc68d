// SPDX-License-Identifier: Apache-2.0
#include "ingestion.hpp"

#include <rocksdb/file_system.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/write_batch.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

thread_local bool is_ingesting = false;

class KeepingIngestedFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "KeepingIngestedFiles"; }

  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override {
    return is_ingesting ? rocksdb::IOStatus::OK() : target()->DeleteFile(path, options, context);
  }
};

/// Returns the greatest key in the files of `table`, or nullopt if it has no files.
std::optional<std::string> greatest_key(const Database& database, Table table) {
  rocksdb::ColumnFamilyMetaData about;
  database.db->GetColumnFamilyMetaData(database[table], &about);
  std::optional<std::string> greatest;
  for (const rocksdb::LevelMetaData& level : about.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      if (greatest < file.largestkey) greatest = file.largestkey;
    }
  }
  return greatest;
}

/// Writes the buffered changes to `table`, if any, into a table file and appends it to `files`.
rocksdb::Status write_table(const Database& database, const WriteBuffer& buffer, Table table,
                            const std::string& path,
                            std::vector<rocksdb::IngestExternalFileArg>& files) {
  const std::optional<std::string> greatest = greatest_key(database, table);
  WriteBuffer::Cursor cursor(buffer, table, "", "", Order::ascending);
  // Skip erasures of keys that no file can contain. They would never be compacted away, because a
  // file that overlaps no other file goes straight to the last level.
  const auto next = [&] {
    std::optional<WriteBuffer::Entry> found = cursor.next();
    while (found && !found->value && greatest < found->key) found = cursor.next();
    return found;
  };
  std::optional<WriteBuffer::Entry> entry = next();
  if (!entry) return {};

  const rocksdb::Options options = database.db->GetOptions(database[table]);
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(options), options, database[table],
                                /*invalidate_page_cache=*/false);
  rocksdb::Status status = writer.Open(path);
  for (; entry && status.ok(); entry = next()) {
    const rocksdb::Slice key = to_slice(entry->key);
    status = entry->value ? writer.Put(key, to_slice(*entry->value)) : writer.Delete(key);
  }
  if (!status.ok()) return status;
  rocksdb::IngestExternalFileArg& file = files.emplace_back();
  file.column_family = database[table];
  file.external_files = {path};
  file.options.move_files = true;
  file.options.write_global_seqno = false;
  return writer.Finish();
}

/// Applies backpressure with an empty write. RocksDB stalls writes while compactions are far behind
/// and fails them after a failed compaction, but it does neither for ingestions.
rocksdb::Status wait_for_compactions(const Database& database) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  rocksdb::WriteBatch nothing;
  return database.db->Write(options, &nothing);
}

rocksdb::Status ingest_from(const std::filesystem::path& directory, const Database& database,
                            const WriteBuffer& buffer) {
  rocksdb::Status status = wait_for_compactions(database);
  std::vector<rocksdb::IngestExternalFileArg> files;
  for (std::size_t table = 0; table < kTables && status.ok(); ++table) {
    status = write_table(database, buffer, static_cast<Table>(table),
                         directory / std::to_string(table), files);
  }
  if (!status.ok() || files.empty()) return status;
  is_ingesting = true;
  status = database.db->IngestExternalFiles(files);
  is_ingesting = false;
  return status;
}

}  // namespace

Result<> ingest(const Database& database, const WriteBuffer& buffer) {
  const std::filesystem::path directory = database.db->GetName() + ".incoming";
  // A file left there by a crash may be a hard link to one in use, and must not be overwritten.
  VCP_TRY(remove_path(directory));
  VCP_TRY(make_directory(directory));
  const rocksdb::Status status = ingest_from(directory, database, buffer);
  const Result<> removed = remove_path(directory);
  if (!status.ok()) return std::unexpected(to_error(status, "cannot write the store's tables"));
  return removed;
}

std::unique_ptr<rocksdb::Env> make_ingestion_env(
    const std::shared_ptr<rocksdb::FileSystem>& files) {
  return rocksdb::NewCompositeEnv(std::make_shared<KeepingIngestedFiles>(files));
}

}  // namespace vcp::store
