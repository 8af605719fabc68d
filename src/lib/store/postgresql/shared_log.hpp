// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "postgresql/election/leader_lease.hpp"
#include "replica.hpp"
#include "retrier.hpp"
#include "shared_tables.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// The leader's Backend. Each commit is first appended to the log in the database and then applied
/// to the local replica, which serves all reads. Readers therefore never see data that the database
/// might not have.
class SharedLog final : public Backend {
 public:
  /// `replica` must contain every row of the log. `committed` is called with each new row's size.
  SharedLog(SharedTables& tables, Retrier& retrier, Replica& replica, LeaderLease& lease,
            std::function<void(std::size_t)> committed);

  /// After a failure, whether the batch is in the log is unknown until the next term. After a
  /// database error, the leader keeps its lease, so that reads continue and writes report the
  /// cause.
  [[nodiscard]] Result<> commit(const Batch& batch) override;
  [[nodiscard]] Result<std::optional<std::string>> get(Table table,
                                                       std::string_view key) const override;
  [[nodiscard]] Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  [[nodiscard]] Result<> copy_to(
      const std::filesystem::path& directory,
      const std::function<Result<>(std::uint64_t)>& may_write) const override;
  [[nodiscard]] std::optional<Error> outage() const override;
  void prepare_to_stop() override { retrier_.prepare_to_stop(); }

  /// Returns true if a commit has failed, after which none can succeed in this term. Thread-safe.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  [[nodiscard]] Result<> append(Position row, std::string_view batch);

  SharedTables& tables_;
  Retrier& retrier_;
  Replica& replica_;
  LeaderLease& lease_;
  const std::function<void(std::size_t)> committed_;
  std::optional<Error> failure_;
  std::atomic<bool> has_failed_ = false;
};

}  // namespace vcp::store
