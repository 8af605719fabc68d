// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/listener.h>

#include <cstdarg>
#include <memory>
#include <utility>

#include "commit_marker.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::store {

/// Forwards RocksDB's warnings and errors to our log. Warnings are logged at debug level, because
/// the important ones are also reported as errors. This replaces RocksDB's own log files: Debian's
/// build aborts the process if it cannot write them because the disk is full.
class InfoLog final : public rocksdb::Logger {
 public:
  InfoLog() : Logger(rocksdb::WARN_LEVEL) {}

  using Logger::Logv;
  void Logv(rocksdb::InfoLogLevel level, const char* format, va_list arguments) override;
};

/// Stops RocksDB from resuming writes automatically after an error, for example when disk space
/// becomes available. The state on disk is unknown until the next restart.
class DisableAutoRecovery final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason reason, rocksdb::Status error,
                            bool* recover) override;
};

/// Records each manifest change in the commit marker. RocksDB calls this listener before it deletes
/// the table files that the change makes obsolete.
class ManifestListener final : public rocksdb::EventListener {
 public:
  explicit ManifestListener(std::shared_ptr<CommitMarker> marker) : marker_(std::move(marker)) {}

  /// Records the current manifest. Must be called after each ingestion.
  void update(const rocksdb::DB& db);

  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;

 private:
  Mutex mutex_;
  std::shared_ptr<CommitMarker> marker_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::store
