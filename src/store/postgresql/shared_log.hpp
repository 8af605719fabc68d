// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "postgresql/leadership.hpp"
#include "postgresql/replica.hpp"
#include "postgresql/retrier.hpp"
#include "postgresql/shared_tables.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// What a leader commits to: each commit is a row of the log in the database, and then a change of
/// this coordinator's copy, from which everything is read. So nothing can be read that the database
/// may not have.
class SharedLog final : public Backend {
 public:
  /// The copy has all rows of the log. `committed` hears how many bytes each row has.
  SharedLog(SharedTables& tables, Retrier& retrier, Replica& replica, Leadership& leadership,
            std::function<void(std::size_t)> committed);

  /// After a failure it is unknown whether the batch is in the log; the next term finds out. If the
  /// database is the cause, the lead is kept, so that reads go on and writes are told the reason.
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

  /// Whether a commit has failed, so that no more can succeed in this term. Any thread.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  [[nodiscard]] Result<> append(Position row, std::string_view batch);

  SharedTables& tables_;
  Retrier& retrier_;
  Replica& replica_;
  Leadership& leadership_;
  const std::function<void(std::size_t)> committed_;
  std::optional<Error> failure_;
  std::atomic<bool> has_failed_ = false;
};

}  // namespace vcp::store
