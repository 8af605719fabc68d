// SPDX-License-Identifier: Apache-2.0
#include "rocks_backend.hpp"

#include <rocksdb/utilities/checkpoint.h>

#include <functional>
#include <memory>
#include <utility>

#include "commit_record.hpp"
#include "rocksdb/checks/inspection.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {

RocksBackend::RocksBackend(std::shared_ptr<CommitMarker> marker,
                           std::shared_ptr<ManifestListener> watch, std::shared_ptr<CommitLog> log,
                           Database database, std::uint64_t applied)
    : marker_(std::move(marker)),
      watch_(std::move(watch)),
      log_(std::move(log)),
      database_(std::move(database), std::bind_front(&RocksBackend::flushed, this)),
      applied_(applied) {}

Result<> RocksBackend::commit(const Batch& batch) {
  if (failure_) return std::unexpected(*failure_);
  Result<> written = write(batch);
  if (!written) failure_ = written.error();
  return written;
}

Result<> RocksBackend::write(const Batch& batch) {
  if (!log_) return database_.add(batch, 0);
  VCP_TRY(log_->append(batch.encoded()));
  VCP_TRY(database_.add(batch, ++applied_));
  const std::optional<CommitRecord> record = find_commit_record(batch);
  return record ? marker_->write_commit(record->number) : Result<>();
}

void RocksBackend::flushed(const rocksdb::DB& db, std::uint64_t record) {
  watch_->update(db);
  if (!log_) return;
  if (const Result<> cut = log_->cut(record); !cut) {
    spdlog::warn("cannot remove old commit log files: {}", cut.error().message);
  }
}

Result<std::optional<std::string>> RocksBackend::get(Table table, std::string_view key) const {
  return database_.get(table, key);
}

Result<> RocksBackend::scan(
    Table table, std::string_view first, std::string_view last, Order order,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  return database_.scan(table, first, last, order, visit);
}

/// Flushes the buffer, which would happen eventually anyway, and then hard-links the table files,
/// which are immutable.
Result<> RocksBackend::copy_to(const std::filesystem::path& directory,
                               const std::function<Result<>(std::uint64_t)>& may_write) const {
  // Leave a generous margin, because a failed flush stops all further writes.
  VCP_TRY(may_write(2 * database_.buffered_bytes()));
  VCP_TRY(database_.flush());
  VCP_TRY_ASSIGN(const std::uint64_t last, stored_commit(database_.files()));

  VCP_TRY(make_directory(directory));
  rocksdb::Checkpoint* made = nullptr;
  rocksdb::Status status = rocksdb::Checkpoint::Create(&database_.files(), &made);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(made);
  if (status.ok()) status = checkpoint->CreateCheckpoint(absolute(directory) / "rocksdb");
  if (!status.ok()) return std::unexpected(to_error(status, "the store cannot be copied"));
  VCP_TRY_ASSIGN(const Manifest manifest, read_manifest(directory / "rocksdb"));
  VCP_TRY_ASSIGN(CommitMarker marker, CommitMarker::open(directory / "acknowledged"));
  return marker.set({.commit = last, .manifest = manifest});
}

}  // namespace vcp::store
