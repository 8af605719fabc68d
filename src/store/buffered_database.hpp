// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "rocks_database.hpp"
#include "write_buffer.hpp"

namespace vcp::store {

/// RocksDB behind a WriteBuffer. A full buffer is moved into table files by a thread of its own,
/// while the next one fills; reads see both and the files as one. Any thread.
///
/// RocksDB's own in-memory tables would do the same at several times the cost, and would write
/// files for records that have come and gone meanwhile, as most active tasks do.
class BufferedDatabase {
 public:
  /// Called on that thread once the table files cover the log up to this record.
  using Flushed = std::function<void(const rocksdb::DB&, std::uint64_t record)>;

  static constexpr std::size_t kUsualBufferBytes = 32 << 20;

  BufferedDatabase(Database database, Flushed flushed,
                   std::size_t buffer_bytes = kUsualBufferBytes);

  /// Flushes, unless that has failed before.
  ~BufferedDatabase();

  BufferedDatabase(const BufferedDatabase&) = delete;
  BufferedDatabase& operator=(const BufferedDatabase&) = delete;

  /// Makes the batch readable; what is in memory only is lost with the process. `record` is its
  /// number in our log, or 0 if there is no log. Waits while the table files are far behind, and
  /// fails once they cannot be written.
  [[nodiscard]] Result<> add(const Batch& batch, std::uint64_t record);

  /// Returns once everything added so far is in table files.
  [[nodiscard]] Result<> flush();

  // See Backend.
  [[nodiscard]] Result<std::optional<std::string>> get(Table table, std::string_view key) const;
  [[nodiscard]] Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const;

  /// About how much is in memory only.
  [[nodiscard]] std::size_t buffered_bytes() const;

  /// The table files, without what is in memory.
  [[nodiscard]] rocksdb::DB& files() const { return *database_.db; }

 private:
  class Scan;

  void run();

  const Database database_;
  const Flushed flushed_;
  const std::size_t buffer_bytes_;

  mutable std::mutex mutex_;  ///< guards what follows, and what is in `filling_`
  std::condition_variable changed_;
  std::shared_ptr<WriteBuffer> filling_ = std::make_shared<WriteBuffer>();
  std::shared_ptr<const WriteBuffer> full_;  ///< on its way into table files; mostly null
  std::uint64_t record_ = 0;                 ///< the last one that was added
  std::uint64_t flushes_done_ = 0;
  bool flush_now_ = false;
  bool stopping_ = false;
  std::optional<Error> failure_;

  std::jthread thread_;  ///< last: joins before the rest goes
};

}  // namespace vcp::store
