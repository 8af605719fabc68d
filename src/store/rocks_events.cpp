// SPDX-License-Identifier: Apache-2.0
#include "rocks_events.hpp"

#include <array>
#include <cstdio>
#include <string>
#include <string_view>

#include "rocks_database.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::store {

void InfoLog::Logv(rocksdb::InfoLogLevel level, const char* format, va_list arguments) {
  if (level < rocksdb::WARN_LEVEL || level > rocksdb::FATAL_LEVEL) return;
  std::array<char, 1024> line;
  std::vsnprintf(line.data(), line.size(), format, arguments);
  std::string_view text = line.data();
  while (text.ends_with('\n')) text.remove_suffix(1);
  spdlog::log(level == rocksdb::WARN_LEVEL ? spdlog::level::debug : spdlog::level::err,
              "RocksDB: {}", text);
}

void StayFailed::OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/,
                                      rocksdb::Status /*error*/, bool* recover) {
  *recover = false;
}

void TableWatch::follow(std::shared_ptr<CommitLog> log) {
  const std::lock_guard lock(mutex_);
  log_ = std::move(log);
}

void TableWatch::OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& /*info*/) {
  update(*db);
  if (const Result<> cut = cut_log(*db); !cut) {
    spdlog::warn("the log of commits stays longer than needed: {}", cut.error().message);
  }
}

void TableWatch::OnCompactionCompleted(rocksdb::DB* db,
                                       const rocksdb::CompactionJobInfo& /*info*/) {
  update(*db);
}

void TableWatch::update(const rocksdb::DB& db) {
  const std::lock_guard lock(mutex_);
  const Result<Manifest> manifest = read_manifest(db.GetName());
  const Result<> written =
      manifest ? mark_->write_manifest(*manifest) : std::unexpected(manifest.error());
  if (!written)
    spdlog::error("cannot update the number of the last acknowledged commit: {}",
                  written.error().message);
}

Result<> TableWatch::cut_log(rocksdb::DB& db) {
  const std::lock_guard lock(mutex_);
  if (!log_) return {};
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kPersistedTier;  // what is in table files
  std::string applied;
  const rocksdb::Status status = db.Get(options, to_slice(kAppliedKey), &applied);
  if (status.IsNotFound()) return {};
  if (!status.ok()) return std::unexpected(to_error(status, "the store cannot be read"));
  return log_->cut(read_u64(applied));
}

}  // namespace vcp::store
