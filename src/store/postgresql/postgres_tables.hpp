// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "postgresql/connection.hpp"
#include "postgresql/shared_tables.hpp"

namespace vcp::store {

/// The shared tables in PostgreSQL; schema.cpp creates them. Connects when it is first used, and
/// again after an error.
class PostgresTables final : public SharedTables {
 public:
  PostgresTables(std::string database, Connection::Patience patience)
      : database_(std::move(database)), patience_(std::move(patience)) {}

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
  [[nodiscard]] Result<> for_each(const char* statement, Connection::Values values,
                                  const std::function<Result<>(const Connection::Rows&)>& visit);
  [[nodiscard]] Result<Outcome> change(const char* statement, Connection::Values values);
  [[nodiscard]] Result<> connect();

  const std::string database_;
  const Connection::Patience patience_;
  std::optional<Connection> connection_;
};

}  // namespace vcp::store
