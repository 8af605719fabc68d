// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>

#include "shared_tables.hpp"
#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// A coordinator's local copy of the records. It need not be durable, because anything lost in a
/// crash is read from the database again. Only one thread may write.
class Replica {
 public:
  virtual ~Replica() = default;

  /// Returns the records. The reference is valid until `clear` or `set_aside` is called.
  [[nodiscard]] Backend& records() { return *records_; }

  /// Returns the last row that was applied.
  [[nodiscard]] Position position() const { return position_; }

  /// Returns the number of the last row that was applied. Thread-safe.
  [[nodiscard]] std::uint64_t applied() const { return applied_; }

  [[nodiscard]] Result<> apply(const Batch& batch, Position position);

  /// Deletes all records.
  [[nodiscard]] Result<> clear();

  /// Empties the replica like `clear`, but preserves the old records elsewhere if so configured.
  [[nodiscard]] Result<> set_aside();

  /// Returns the last term requested through this replica since the machine booted, or 0. Any other
  /// process that requested it has exited, because only one process can have the replica open.
  [[nodiscard]] virtual Result<std::uint64_t> own_term() const = 0;
  [[nodiscard]] virtual Result<> note_own_term(std::uint64_t term) = 0;

 protected:
  /// Opens the records. Must be called once before any other method.
  [[nodiscard]] Result<> open();

 private:
  [[nodiscard]] virtual Result<std::unique_ptr<Backend>> open_records() = 0;
  [[nodiscard]] virtual Result<> remove_records() = 0;
  [[nodiscard]] virtual Result<> move_records() { return remove_records(); }
  [[nodiscard]] Result<> reopen_after(const Result<>& cleared);
  void set(Position position);

  std::unique_ptr<Backend> records_;
  Position position_;
  std::atomic<std::uint64_t> applied_ = 0;
  Batch batch_;
};

/// A replica stored in RocksDB.
class RocksReplica final : public Replica {
 public:
  /// Returns a path that records can be moved to.
  using SetAside = std::function<Result<std::filesystem::path>()>;

  /// Opens the replica in `directory`. A damaged replica is deleted and recreated empty.
  [[nodiscard]] static Result<std::unique_ptr<Replica>> open(std::filesystem::path directory,
                                                             SetAside set_aside);

  [[nodiscard]] Result<std::uint64_t> own_term() const override;
  [[nodiscard]] Result<> note_own_term(std::uint64_t term) override;

 private:
  RocksReplica(std::filesystem::path directory, SetAside set_aside)
      : directory_(std::move(directory)), set_aside_(std::move(set_aside)) {}

  [[nodiscard]] Result<std::unique_ptr<Backend>> open_records() override;
  [[nodiscard]] Result<> remove_records() override;
  [[nodiscard]] Result<> move_records() override;

  const std::filesystem::path directory_;
  const SetAside set_aside_;
};

/// Returns true if the key holds the replica's own metadata rather than a record of the mesh.
[[nodiscard]] bool is_replica_metadata(Table table, std::string_view key);

}  // namespace vcp::store
