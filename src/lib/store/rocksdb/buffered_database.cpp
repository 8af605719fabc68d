// SPDX-License-Identifier: Apache-2.0
#include "buffered_database.hpp"

#include <utility>
#include <vector>

#include "ingestion.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::store {
namespace {

Error cannot_read(const rocksdb::Status& status) {
  return to_error(status, "cannot read from the store");
}

}  // namespace

BufferedDatabase::BufferedDatabase(Database database, Flushed flushed, std::size_t buffer_bytes)
    : database_(std::move(database)),
      flushed_(std::move(flushed)),
      buffer_bytes_(buffer_bytes),
      thread_([this] { run(); }) {}

BufferedDatabase::~BufferedDatabase() {
  static_cast<void>(flush());  // a failure is logged, and the commits are safe elsewhere
  const MutexLock lock(mutex_);
  stopping_ = true;
  changed_.notify_all();
}

// --- Writing

Result<> BufferedDatabase::add(const Batch& batch, std::uint64_t record) {
  MutexLock lock(mutex_);
  changed_.wait(lock, [this]() VCP_REQUIRES(mutex_) {
    return failure_ || filling_->bytes() < 2 * buffer_bytes_;
  });
  if (failure_) return std::unexpected(*failure_);
  filling_->add(batch);
  record_ = record;
  if (filling_->bytes() >= buffer_bytes_) changed_.notify_all();
  return {};
}

Result<> BufferedDatabase::flush() {
  MutexLock lock(mutex_);
  std::uint64_t needed = flushes_done_ + (full_ ? 1 : 0);
  if (filling_->bytes() > 0) {
    ++needed;
    flush_now_ = true;
    changed_.notify_all();
  }
  changed_.wait(
      lock, [this, needed]() VCP_REQUIRES(mutex_) { return failure_ || flushes_done_ >= needed; });
  if (failure_) return std::unexpected(*failure_);
  return {};
}

void BufferedDatabase::run() {
  MutexLock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this]() VCP_REQUIRES(mutex_) {
      return stopping_ || flush_now_ || filling_->bytes() >= buffer_bytes_;
    });
    if (stopping_) return;
    const std::uint64_t record = record_;
    if (record > 0) filling_->add(applied_up_to(record));
    std::shared_ptr<const WriteBuffer> full = full_ = filling_;
    filling_ = std::make_shared<WriteBuffer>();
    flush_now_ = false;
    changed_.notify_all();

    lock.unlock();
    const Result<> ingested = ingest(database_, *full);
    if (ingested) flushed_(files(), record);
    lock.lock();

    if (!ingested) {
      spdlog::error("{}", ingested.error().message);
      failure_ = ingested.error();  // `full_` is kept, so readers still see its writes
      return changed_.notify_all();
    }
    full_.reset();
    ++flushes_done_;
    changed_.notify_all();

    lock.unlock();
    full.reset();  // freeing takes milliseconds, so do it without the lock
    lock.lock();
  }
}

std::size_t BufferedDatabase::buffered_bytes() const {
  const MutexLock lock(mutex_);
  return filling_->bytes() + (full_ ? full_->bytes() : 0);
}

// --- Reading

Result<std::optional<std::string>> BufferedDatabase::get(Table table, std::string_view key) const {
  {
    const MutexLock lock(mutex_);
    auto entry = filling_->find(table, key);
    if (!entry && full_) entry = full_->find(table, key);
    if (entry) return std::optional<std::string>(entry->value);
  }
  std::string value;
  const rocksdb::Status status =
      database_.db->Get(rocksdb::ReadOptions(), database_[table], to_slice(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return std::unexpected(cannot_read(status));
  return value;
}

/// An iterator over a consistent snapshot that merges the buffers and the table files.
class BufferedDatabase::Scan {
 public:
  Scan(const BufferedDatabase& from, Table table, std::string_view first, std::string_view last,
       Order order)
      : mutex_(from.mutex_),
        ascending_(order == Order::ascending),
        lower_(to_slice(first)),
        upper_(to_slice(last)) {
    rocksdb::ReadOptions options;
    options.iterate_lower_bound = &lower_;
    if (!last.empty()) options.iterate_upper_bound = &upper_;
    {
      const MutexLock lock(mutex_);
      // Created under the lock, so that the files cannot contain a newer buffer's writes.
      files_.reset(from.database_.db->NewIterator(options, from.database_[table]));
      for (const auto& buffer : {std::shared_ptr<const WriteBuffer>(from.filling_), from.full_}) {
        if (!buffer) continue;
        WriteBuffer::Cursor cursor(*buffer, table, first, last, order);
        const auto head = cursor.next();
        if (head) buffers_.push_back({buffer, cursor, head});
      }
    }
    ascending_ ? files_->SeekToFirst() : files_->SeekToLast();
  }

  /// Returns the newest write to the next key (valid until `advance`), or nullopt at the end or
  /// after an error.
  [[nodiscard]] std::optional<WriteBuffer::Entry> peek() const {
    if (!files_->status().ok()) return std::nullopt;
    std::optional<WriteBuffer::Entry> next;
    const auto is_sooner = [&](std::string_view key) {
      return !next || (ascending_ ? key < next->key : key > next->key);
    };
    for (const Buffer& buffer : buffers_) {
      if (buffer.head && is_sooner(buffer.head->key)) next = buffer.head;
    }
    if (files_->Valid() && is_sooner(files_->key().ToStringView())) {
      next = {files_->key().ToStringView(), files_->value().ToStringView()};
    }
    return next;
  }

  /// Moves past the key that `peek` returned.
  void advance(std::string_view key) {
    for (Buffer& buffer : buffers_) {
      if (!buffer.head || buffer.head->key != key) continue;
      const MutexLock lock(mutex_);
      buffer.head = buffer.cursor.next();
    }
    if (files_->Valid() && files_->key() == to_slice(key)) {
      ascending_ ? files_->Next() : files_->Prev();
    }
  }

  [[nodiscard]] rocksdb::Status status() const { return files_->status(); }

 private:
  struct Buffer {
    std::shared_ptr<const WriteBuffer> kept;
    WriteBuffer::Cursor cursor;
    std::optional<WriteBuffer::Entry> head;
  };

  Mutex& mutex_;
  const bool ascending_;
  const rocksdb::Slice lower_;
  const rocksdb::Slice upper_;
  std::vector<Buffer> buffers_;  ///< newest first
  std::unique_ptr<rocksdb::Iterator> files_;
};

Result<> BufferedDatabase::scan(
    Table table, std::string_view first, std::string_view last, Order order,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  if (!last.empty() && last <= first) return {};
  Scan records(*this, table, first, last, order);
  while (const auto entry = records.peek()) {
    if (entry->value && !visit(entry->key, *entry->value)) break;
    records.advance(entry->key);
  }
  if (!records.status().ok()) return std::unexpected(cannot_read(records.status()));
  return {};
}

}  // namespace vcp::store
