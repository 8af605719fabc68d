// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "buffered_database.hpp"
#include "commit_log.hpp"
#include "commit_marker.hpp"
#include "rocks_events.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// A Backend that uses RocksDB with a separate commit log. `commit` writes the batch's commit
/// number to the commit marker before it returns. A replica has no log and does not update that
/// number, so its commits reach the disk only with the next flush.
class RocksBackend final : public Backend {
 public:
  /// `log` must continue after record number `applied`, or be null for a replica.
  RocksBackend(std::shared_ptr<CommitMarker> marker, std::shared_ptr<ManifestListener> watch,
               std::shared_ptr<CommitLog> log, Database database, std::uint64_t applied);

  [[nodiscard]] Result<> commit(const Batch& batch) override;
  [[nodiscard]] Result<std::optional<std::string>> get(Table table,
                                                       std::string_view key) const override;
  [[nodiscard]] Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  [[nodiscard]] Result<> copy_to(
      const std::filesystem::path& directory,
      const std::function<Result<>(std::uint64_t)>& may_write) const override;

 private:
  [[nodiscard]] Result<> write(const Batch& batch);
  void flushed(const rocksdb::DB& db, std::uint64_t record);

  std::shared_ptr<CommitMarker> marker_;  // holds the directory lock, so it is destroyed last
  std::shared_ptr<ManifestListener> watch_;
  std::shared_ptr<CommitLog> log_;
  mutable BufferedDatabase database_;  // mutable because readers cannot observe a flush
  std::uint64_t applied_;
  std::optional<Error> failure_;
};

}  // namespace vcp::store
