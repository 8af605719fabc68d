// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// The tables, one per kind of record. The numbers are stored on disk and must never be reassigned.
enum class Table : std::uint8_t {
  meta = 0,          ///< named values, such as the format, commit number and epoch counter
  nodes = 1,         ///< node id -> Node
  active = 2,        ///< task id -> Task that has not ended
  finished = 3,      ///< task id -> Task that has ended
  by_owner = 4,      ///< owner, 0, task id -> nothing; ended tasks only
  dead = 5,          ///< owner, 0, task id -> nothing; failed tasks only
  tokens = 6,        ///< token id -> Token
  modules = 7,       ///< owner, 0, digest -> Module
  blobs = 8,         ///< owner, 0, digest -> Blob
  content = 9,       ///< digest -> size and number of references
  idempotency = 10,  ///< owner, 0, key -> the original response
  events = 11,       ///< first event number (8 bytes) -> the events of one commit
  log_entries = 12,  ///< first leaf number (8 bytes) -> the receipt digests of one bundle
  log_tiles = 13,    ///< level (1 byte), index (8 bytes) -> hashes of the Merkle tree
  circuits = 14,     ///< owner, 0, circuit id -> Circuit
  proofs = 15,       ///< proof id, owner, 0, task id -> nothing; tasks completed by a proof
  fl_jobs = 16,      ///< job id -> federated learning job
  fl_rounds = 17,    ///< job id, round number -> round
  fl_updates = 18,   ///< job id, round number, client -> accepted update
  receipts = 19,     ///< task id -> leaf number (8 bytes), receipt
  by_tag = 20,       ///< owner or nothing, 0, tag, 0, task id -> nothing; ended tasks with tags
  sets = 21,         ///< set id -> Set
  set_tasks = 22,    ///< set id, index (8 bytes) -> id of the task with that index
  equal = 23,        ///< owner, 0, hash of a computation (32 bytes) -> id of a completed task
};
inline constexpr std::size_t kTables = 24;

/// A sequence of writes that are applied atomically. The last write to a key wins.
class Batch {
 public:
  /// A single write. The views point into the batch. `value` is empty for an erasure.
  struct Write {
    Table table;
    bool erase;
    std::string_view key;
    std::string_view value;
  };

  /// Stores `value` under `key`. Both must be shorter than 4 GiB.
  void put(Table table, std::string_view key, std::string_view value) {
    add({table, false, key, value});
  }
  /// Stores the value that `append(std::string&)` writes directly into the batch, avoiding a copy.
  template <std::invocable<std::string&> Append>
  void put(Table table, std::string_view key, Append append) {
    const std::size_t begin = arena_.size();
    put(table, key, std::string_view());
    append(arena_);
    end_value(begin);
  }
  void erase(Table table, std::string_view key) { add({table, true, key, {}}); }

  /// Appends the writes of `other` to this batch.
  void append(const Batch& other);

  /// Reserves space for `more` additional bytes.
  void reserve(std::size_t more) { arena_.reserve(arena_.size() + more); }

  /// Removes all writes but keeps the allocated memory.
  void clear();

  [[nodiscard]] bool empty() const { return size_ == 0; }

  /// Returns the number of writes.
  [[nodiscard]] std::size_t size() const { return size_; }

  /// Returns the size of the writes in bytes.
  [[nodiscard]] std::size_t bytes() const { return arena_.size(); }

  /// Returns the serialized batch, in the format described in docs/internals/storage.md.
  [[nodiscard]] std::string_view encoded() const { return arena_; }

  /// Parses the output of `encoded`. Fails with `corrupt` if the bytes are not a valid batch.
  [[nodiscard]] static Result<Batch> decode(std::string bytes);

  /// Calls `visit(const Write&)` for each write, in order.
  template <std::invocable<const Write&> Visit>
  void for_each(Visit&& visit) const {
    for (std::string_view rest = arena_; !rest.empty();) visit(take(rest));
  }

 private:
  void add(const Write& write);
  void end_value(std::size_t begin);
  static Write take(std::string_view& rest);
  [[nodiscard]] static bool holds_write(std::string_view bytes);

  std::string arena_;  // all writes, concatenated so that they share one allocation
  std::size_t size_ = 0;
};

/// The key order of a scan.
enum class Order : std::uint8_t { ascending, descending };

/// A durable key-value store, ordered by comparing keys as unsigned bytes. Any thread may read, but
/// only one thread may commit.
class Backend {
 public:
  virtual ~Backend() = default;

  /// Writes the batch and syncs it. After a failure, the state on disk is unknown, so all later
  /// commits fail until the store is reopened.
  [[nodiscard]] virtual Result<> commit(const Batch& batch) = 0;

  /// Returns the value for `key`, if any. Fails with `corrupt` if the data on disk is damaged.
  [[nodiscard]] virtual Result<std::optional<std::string>> get(Table table,
                                                               std::string_view key) const = 0;

  /// Calls `visit(key, value)` for the keys in [first, last), in the given order, until it returns
  /// false. An empty `last` means the end of the table. The scan sees a snapshot of the table taken
  /// when it started.
  [[nodiscard]] virtual Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view key, std::string_view value)>& visit) const = 0;

  /// Creates an independent store in `directory`, which must be on the same file system, with
  /// everything committed before the call. Does not block commits. Most files are hard-linked
  /// rather than copied. First calls `may_write` with an estimate of the space needed. Thread-safe.
  /// Fails with `invalid` if this store is not on disk.
  [[nodiscard]] virtual Result<> copy_to(
      const std::filesystem::path& directory,
      const std::function<Result<>(std::uint64_t bytes)>& may_write) const;

  /// Returns the reason why writes are currently failing, worded for clients. Only stores that log
  /// their own outages and recover without a restart report one. Thread-safe.
  [[nodiscard]] virtual std::optional<Error> outage() const { return std::nullopt; }

  /// Announces that the server is stopping, so that a remote store can shorten its timeouts.
  /// Thread-safe.
  virtual void prepare_to_stop() {}
};

}  // namespace vcp::store
