// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "connection_pool.hpp"
#include "pacing.hpp"
#include "postgresql/shared_tables.hpp"

namespace vcp::store {

/// The PostgreSQL implementation of SharedTables. Holds one connection from the pool, and replaces
/// it after an error.
class PostgresTables final : public SharedTables {
 public:
  /// Without a pacer, each batch is written in a single statement, however large it is.
  PostgresTables(ConnectionPool& pool, WaitPolicy wait_policy, Pacer* pacer = nullptr);
  ~PostgresTables() override { release(); }
  PostgresTables(const PostgresTables&) = delete;
  PostgresTables& operator=(const PostgresTables&) = delete;

  /// Returns the connection to the pool.
  void release();

  /// Runs `work` with the connection.
  [[nodiscard]] Result<> use(const std::function<Result<>(Connection&)>& work);

  [[nodiscard]] Result<Leader> leader() override;
  [[nodiscard]] Result<Outcome> take_over(const Leader& last, std::uint64_t term,
                                          const std::string& url) override;
  [[nodiscard]] Result<Outcome> renew(std::uint64_t term) override;
  [[nodiscard]] Result<Outcome> resign(std::uint64_t term) override;
  [[nodiscard]] Result<Outcome> append(Position row, std::string_view batch) override;
  [[nodiscard]] Result<Outcome> settle(Position row, std::string_view batch) override;
  [[nodiscard]] Result<bool> has(Position row) override;
  [[nodiscard]] Result<> rows_after(std::uint64_t number, const VisitRow& visit) override;
  [[nodiscard]] Result<Position> snapshot(
      const std::function<Result<>(Position)>& begin,
      const std::function<Result<>(std::string_view batch)>& visit) override;

 private:
  [[nodiscard]] Result<Connection::Rows> run(const char* statement, Connection::Values values = {});
  [[nodiscard]] Result<Outcome> change(const char* statement, Connection::Values values);
  [[nodiscard]] std::size_t step_bytes() const;
  [[nodiscard]] bool needs_parts(std::string_view batch) const;
  [[nodiscard]] Result<> write_parts(Position row, std::string_view batch);
  [[nodiscard]] Result<Outcome> end_transaction(bool is_written);

  ConnectionPool& pool_;
  const WaitPolicy wait_policy_;
  Pacer* const pacer_;
  std::optional<Connection> connection_;
  std::size_t step_bytes_ = 0;  // the step size reached by the last multi-part batch
  std::chrono::steady_clock::time_point step_expires_;
};

}  // namespace vcp::store
