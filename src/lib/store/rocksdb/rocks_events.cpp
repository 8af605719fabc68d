// SPDX-License-Identifier: Apache-2.0
#include "rocks_events.hpp"

#include <array>
#include <cstdio>
#include <string_view>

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

void DisableAutoRecovery::OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/,
                                               rocksdb::Status /*error*/, bool* recover) {
  *recover = false;
}

void ManifestListener::OnCompactionCompleted(rocksdb::DB* db,
                                             const rocksdb::CompactionJobInfo& /*info*/) {
  update(*db);
}

void ManifestListener::update(const rocksdb::DB& db) {
  const MutexLock lock(mutex_);
  const Result<Manifest> manifest = read_manifest(db.GetName());
  const Result<> written =
      manifest ? marker_->write_manifest(*manifest) : std::unexpected(manifest.error());
  if (!written)
    spdlog::error("cannot update the store's commit marker: {}", written.error().message);
}

}  // namespace vcp::store
