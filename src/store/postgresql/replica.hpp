// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>

#include "postgresql/shared_tables.hpp"
#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// A coordinator's copy of the records. It need not be durable: what it loses in a crash it gets
/// from the database again. One thread writes.
class Replica {
 public:
  virtual ~Replica() = default;

  /// Valid until `begin_anew`.
  [[nodiscard]] Backend& records() { return *records_; }

  /// The last row that was applied.
  [[nodiscard]] Position position() const { return position_; }

  /// Its number. Any thread.
  [[nodiscard]] std::uint64_t applied() const { return applied_; }

  [[nodiscard]] Result<> apply(const Batch& batch, Position position);

  /// Forgets all records.
  [[nodiscard]] Result<> begin_anew();

  /// Like `begin_anew`, but keeps the old records elsewhere if there is a place for them.
  [[nodiscard]] Result<> set_aside();

  /// The last term that a process with this copy asked for since the machine started; 0 if there is
  /// none. That process is gone, as only one can have the copy open.
  [[nodiscard]] virtual Result<std::uint64_t> own_term() const = 0;
  [[nodiscard]] virtual Result<> note_own_term(std::uint64_t term) = 0;

 protected:
  /// To be called once before anything else.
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

/// The copy in a RocksDB.
class RocksReplica final : public Replica {
 public:
  /// Returns a path that records can be moved to.
  using SetAside = std::function<Result<std::filesystem::path>()>;

  /// One that is damaged is made anew.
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

/// Whether the key is the copy's own and no record of the mesh.
[[nodiscard]] bool is_of_copy(Table table, std::string_view key);

}  // namespace vcp::store
