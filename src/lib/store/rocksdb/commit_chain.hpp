// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/wal_filter.h>

#include <cstdint>
#include <optional>

namespace vcp::store {

/// Checks the chain of commit records in RocksDB's write-ahead logs as they are replayed.
///
/// RocksDB assumes that a truncated record at the end of a log file was never completed, even if
/// another log file follows, and that a missing log file was never written. Both cases leave a hole
/// that no checksum reveals, but the chain does.
class CommitChain final : public rocksdb::WalFilter {
 public:
  /// Creates a filter that only inspects records and applies none of them.
  CommitChain() = default;

  /// Creates a filter that replays records after commit `stored`, up to the first hole.
  explicit CommitChain(std::uint64_t stored) : replays_(true), first_(stored), last_(stored) {}

  /// Returns the commit that precedes the first log record, or nullopt if there are no records.
  [[nodiscard]] std::optional<std::uint64_t> follows() const { return first_; }

  /// Returns the last commit before the first hole, or the very last one if there is no hole.
  [[nodiscard]] std::uint64_t last() const { return last_; }

  /// Returns the number of the newest log that contained a record, or 0 if none did.
  [[nodiscard]] std::uint64_t log() const { return log_; }

  /// Returns true if a record is missing from the middle of the chain.
  [[nodiscard]] bool broken() const { return broken_; }

  WalProcessingOption LogRecordFound(unsigned long long log_number, const std::string& log_file,
                                     const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch* new_batch, bool* batch_changed) override;
  const char* Name() const override { return "CommitChain"; }

 private:
  bool replays_ = false;
  std::optional<std::uint64_t> first_;
  std::uint64_t last_ = 0;
  std::uint64_t log_ = 0;
  bool broken_ = false;
};

}  // namespace vcp::store
