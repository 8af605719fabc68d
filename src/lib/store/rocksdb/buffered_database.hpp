// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "rocks_database.hpp"
#include "vcp/base/system/mutex.hpp"
#include "write_buffer.hpp"

namespace vcp::store {

/// A RocksDB database with a WriteBuffer in front of it. A background thread writes a full buffer
/// to table files while the next buffer fills. Reads merge both buffers and the files. Thread-safe.
///
/// RocksDB's memtables would do the same job at several times the cost. They would also write out
/// records that were created and erased between two flushes, as most active tasks are.
class BufferedDatabase {
 public:
  /// A callback run on the background thread once the table files cover the log up to `record`.
  using Flushed = std::function<void(const rocksdb::DB&, std::uint64_t record)>;

  static constexpr std::size_t kDefaultBufferBytes = 32 << 20;

  BufferedDatabase(Database database, Flushed flushed,
                   std::size_t buffer_bytes = kDefaultBufferBytes);

  /// Flushes the buffer, unless an earlier flush has failed.
  ~BufferedDatabase();

  BufferedDatabase(const BufferedDatabase&) = delete;
  BufferedDatabase& operator=(const BufferedDatabase&) = delete;

  /// Makes the batch visible to readers, but not durable. `record` is its number in the commit log,
  /// or 0 if there is no log. Blocks while flushing is far behind, and fails after a failed flush.
  [[nodiscard]] Result<> add(const Batch& batch, std::uint64_t record);

  /// Blocks until everything added so far is in table files.
  [[nodiscard]] Result<> flush();

  // See Backend.
  [[nodiscard]] Result<std::optional<std::string>> get(Table table, std::string_view key) const;
  [[nodiscard]] Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const;

  /// Returns the approximate number of bytes that have not been flushed yet.
  [[nodiscard]] std::size_t buffered_bytes() const;

  /// Returns the underlying database, which does not include buffered writes.
  [[nodiscard]] rocksdb::DB& files() const { return *database_.db; }

 private:
  class Scan;

  void run();

  const Database database_;
  const Flushed flushed_;
  const std::size_t buffer_bytes_;

  mutable Mutex mutex_;  ///< guards the members below and the contents of `filling_`
  std::condition_variable changed_;
  std::shared_ptr<WriteBuffer> filling_ VCP_GUARDED_BY(mutex_) = std::make_shared<WriteBuffer>();
  std::shared_ptr<const WriteBuffer> full_
      VCP_GUARDED_BY(mutex_);                        ///< the buffer being flushed; usually null
  std::uint64_t record_ VCP_GUARDED_BY(mutex_) = 0;  ///< the last log record added
  std::uint64_t flushes_done_ VCP_GUARDED_BY(mutex_) = 0;
  bool flush_now_ VCP_GUARDED_BY(mutex_) = false;
  bool stopping_ VCP_GUARDED_BY(mutex_) = false;
  std::optional<Error> failure_ VCP_GUARDED_BY(mutex_);

  std::jthread thread_;  ///< declared last, so that it joins before the rest is destroyed
};

}  // namespace vcp::store
